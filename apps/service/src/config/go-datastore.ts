import { resolve } from 'node:path'
import type { Environment } from './environment.ts'
import { type Json, type JsonObject, valueAt } from './walk.ts'

const MIB = 2 ** 20
const badgerGc = { gc_discard_ratio: 0.2, gc_interval: '15m0s', gc_sleep: '10s' }

const pebbleLevel = (level: number): JsonObject => ({
  block_restart_interval: 16,
  block_size: 4096,
  block_size_threshold: 90,
  compression: 1,
  filter_type: 0,
  filter_policy: 10,
  index_block_size: 4096,
  target_file_size: 4 * MIB * 2 ** level,
})

/**
 * The `datastore` sections as Go's `init` writes them. They have no effect here, but Go needs exactly one of them to
 * start in crdt mode.
 */
export const GO_DATASTORES = {
  leveldb: {
    leveldb_options: {
      block_cache_capacity: 0,
      block_cache_evict_removed: false,
      block_restart_interval: 0,
      block_size: 0,
      compaction_expand_limit_factor: 0,
      compaction_gp_overlaps_factor: 0,
      compaction_l0_trigger: 0,
      compaction_source_limit_factor: 0,
      compaction_table_size: 0,
      compaction_table_size_multiplier: 0,
      compaction_table_size_multiplier_per_level: null,
      compaction_total_size: 0,
      compaction_total_size_multiplier: 0,
      compaction_total_size_multiplier_per_level: null,
      compression: 0,
      disable_buffer_pool: false,
      disable_block_cache: false,
      disable_compaction_backoff: false,
      disable_large_batch_transaction: false,
      iterator_sampling_rate: 0,
      no_sync: false,
      no_write_merge: false,
      open_files_cache_capacity: 0,
      read_only: false,
      strict: 0,
      write_buffer: 0,
      write_l0_pause_trigger: 0,
      write_l0_slowdown_trigger: 0,
    },
  },
  badger: {
    ...badgerGc,
    badger_options: {
      dir: '',
      value_dir: '',
      sync_writes: true,
      table_loading_mode: 2,
      value_log_loading_mode: 0,
      num_versions_to_keep: 1,
      max_table_size: 16 * MIB,
      level_size_multiplier: 10,
      max_levels: 7,
      value_threshold: 32,
      num_memtables: 5,
      num_level_zero_tables: 5,
      num_level_zero_tables_stall: 10,
      level_one_size: 256 * MIB,
      value_log_file_size: 1024 * MIB - 1,
      value_log_max_entries: 1_000_000,
      num_compactors: 2,
      compact_l_0_on_close: false,
      read_only: false,
      truncate: true,
    },
  },
  badger3: {
    ...badgerGc,
    badger_options: {
      dir: '',
      value_dir: '',
      sync_writes: false,
      num_versions_to_keep: 1,
      read_only: false,
      compression: 0,
      in_memory: false,
      metrics_enabled: true,
      num_goroutines: 8,
      mem_table_size: 64 * MIB,
      base_table_size: 2 * MIB,
      base_level_size: 10 * MIB,
      level_size_multiplier: 10,
      table_size_multiplier: 2,
      max_levels: 7,
      v_log_percentile: 0,
      value_threshold: 100,
      num_memtables: 5,
      block_size: 4096,
      bloom_false_positive: 0.01,
      block_cache_size: 0,
      index_cache_size: 0,
      num_level_zero_tables: 5,
      num_level_zero_tables_stall: 15,
      value_log_file_size: 1024 * MIB - 1,
      value_log_max_entries: 1_000_000,
      num_compactors: 4,
      compact_l_0_on_close: false,
      lmax_compaction: false,
      zstd_compression_level: 1,
      verify_value_checksum: false,
      checksum_verification_mode: 0,
      detect_conflicts: false,
      namespace_offset: -1,
    },
  },
  pebble: {
    pebble_options: {
      cache_size_bytes: 1024 * MIB,
      bytes_per_sync: MIB,
      disable_wal: false,
      flush_delay_delete_range: 0,
      flush_delay_range_key: 0,
      flush_split_bytes: 4 * MIB,
      format_major_version: 24,
      l0_compaction_file_threshold: 750,
      l0_compaction_threshold: 4,
      l0_stop_writes_threshold: 12,
      l_base_max_bytes: 128 * MIB,
      max_open_files: 1000,
      mem_table_size: 64 * MIB,
      mem_table_stop_writes_threshold: 20,
      read_only: false,
      wal_bytes_per_sync: 0,
      levels: Array.from({ length: 7 }, (_, level) => pebbleLevel(level)),
    },
  },
} satisfies JsonObject

export type GoDatastore = keyof typeof GO_DATASTORES

export const isGoDatastore = (name: string): name is GoDatastore => Object.hasOwn(GO_DATASTORES, name)

/** The directories in which a Go peer with this `datastore` section may keep its pinset. */
export const goDatastorePaths = (datastore: Json | undefined, folder: string, env: Environment): readonly string[] =>
  Object.keys(GO_DATASTORES).map((name) => {
    const given = env[`CLUSTER_${name.toUpperCase()}_FOLDER`] || valueAt(datastore, [name, 'folder'])
    return resolve(folder, typeof given === 'string' && given !== '' ? given : name)
  })
