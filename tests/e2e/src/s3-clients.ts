/** The programs and the library with which users speak S3. None of them may look for credentials on the network. */

import { spawnSync } from 'node:child_process'
import { devNull } from 'node:os'
import { S3, type S3ClientConfig } from '@aws-sdk/client-s3'
import { needs, type Skip } from '@cluster/testkit'
import { expect } from 'vitest'
import type { S3Endpoint } from './s3-cluster.ts'
import { inTerminal } from './terminal.ts'

export const NO_METADATA_SERVICE = 'export AWS_EC2_METADATA_DISABLED=true'

// The SDK runs on its defaults, not on the settings of the user who runs the tests.
Object.assign(process.env, { AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: devNull })

export const needsPrograms = (...programs: readonly ('restic' | 'rclone')[]): Skip =>
  needs(
    `${programs.join(' and ')} on the PATH`,
    programs.every((program) => spawnSync(program, ['version']).status === 0),
  )

/** The SDK's retries are off, since they would hide a failed request. All else has its default. */
export const sdkFor = ({ url, key }: S3Endpoint, config: S3ClientConfig = {}): S3 =>
  new S3({ endpoint: url, region: 'us-east-1', credentials: { ...key }, maxAttempts: 1, ...config })

export async function bytesOf(s3: S3, Bucket: string, Key: string): Promise<Buffer> {
  const { Body } = await s3.getObject({ Bucket, Key })
  if (Body === undefined) throw new Error(`${Bucket}/${Key} has no body`)
  return Buffer.from(await Body.transformToByteArray())
}

export const cidOfObject = async (s3: S3, Bucket: string, Key: string): Promise<string | undefined> =>
  (await s3.headObject({ Bucket, Key })).Metadata?.cid

/**
 * Runs commands in `home`, with the restic repository `restic` and the rclone remote `cluster:`, and returns their
 * output. They must not warn, as restic does before it retries a request.
 */
export async function withClients(home: string, { url, key }: S3Endpoint, ...commands: string[]): Promise<string> {
  const { code, stdout, stderr } = await inTerminal(home, [
    NO_METADATA_SERVICE,
    `export AWS_ACCESS_KEY_ID='${key.accessKeyId}' AWS_SECRET_ACCESS_KEY='${key.secretAccessKey}'`,
    `export RESTIC_REPOSITORY=s3:${url}/restic RESTIC_PASSWORD=password`,
    `export RCLONE_CONFIG_CLUSTER_{TYPE=s3,PROVIDER=Other,ENV_AUTH=true,ENDPOINT=${url}}`,
    'export RCLONE_{RETRIES=1,LOW_LEVEL_RETRIES=1,LOG_LEVEL=ERROR}',
    ...commands,
  ])
  expect({ code, stderr }, `${commands.join('\n')}\n${stdout}`).toEqual({ code: 0, stderr: '' })
  return stdout
}
