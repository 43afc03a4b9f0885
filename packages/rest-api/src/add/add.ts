import type { ServerResponse } from 'node:http'
import type { Operations } from '@cluster/interface'
import { type AddedOutput, type Clock, ClusterError, errorText, isOneOf } from '@cluster/interface'
import { addedOutput } from '@cluster/interface/api'
import type { FastifyReply } from 'fastify'
import { UPLOAD_SAMPLE, UPLOAD_TYPE } from '../contract/content-types.ts'
import { booleanIn } from '../http/booleans.ts'
import { IN_BAND, inBandLine, type ListFormat, wantsNdjson } from '../http/list-format.ts'
import { errorBody, hijackReply, JSON_TYPE, writeError, writeJson } from '../http/raw-response.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { LineWriter } from '../http/stream.ts'
import { type ParsedAdd, parseAddOptions, sizeHintOf } from './add-options.ts'
import { addSources, boundaryOf, carOf } from './add-sources.ts'
import { headerToken } from './content-disposition.ts'
import { withoutKuboNames } from './kubo-names.ts'
import { type Adder, type PublishDeps, publishing } from './publish.ts'
import { closeConnection, mayBeProxied, uploadFormat } from './upload-format.ts'
import { parseUploadParts } from './upload-parts.ts'

export interface AddDeps extends PublishDeps {
  readonly api: Operations
}

const NO_CACHE = ['Cache-Control', 'no-cache']
const RESPONSE_HEADERS = [...NO_CACHE, 'Connection', 'close']
/**
 * The response headers are held back for up to this long. If adding fails in that time, before any output, the response
 * can still have an error status. The delay is longer than the allocator's wait for enough peers, but shorter than
 * typical client timeouts.
 */
const HEADER_DELAY_MS = 10_000
/** The length of the results that can wait for the response to start. It is enough for over 100,000 files. */
const HELD_MAX = 64 * 1024 * 1024

/**
 * Limits for draining the rest of the upload after an error. Many clients only read the response once they have sent
 * the whole request.
 */
const DRAIN_BYTES = 16 * 1024 * 1024
const DRAIN_MS = 2_000
/** How long a client that is still uploading has to read an error, before its connection is closed. */
const LINGER_MS = 1_000

/** The methods of the cluster that add content. */
export type Adds = Pick<Operations, 'add' | 'addCar'>

export const multipartAdder = (api: Adds, boundary: string): Adder =>
  async function* (request, options) {
    const callOptions = { signal: request.signal, by: request }
    if (options.format !== 'car') {
      yield* api.add(addSources(request.stream, boundary, options), options, callOptions)
      return
    }
    const { name, content } = await carOf(request.stream, boundary)
    for await (const output of api.addCar(content, options, callOptions)) yield { ...output, name: output.name || name }
  }

function blocksAdder(api: Operations, contentType: string): Adder {
  if (headerToken(contentType) !== UPLOAD_TYPE)
    throw new ClusterError('BAD_REQUEST', { why: `request Content-Type isn't ${UPLOAD_TYPE}` })
  return async function* (request, options) {
    const parts = parseUploadParts(request.stream, request.header(UPLOAD_SAMPLE.header))
    yield* api.addBlocks(parts, options, { signal: request.signal, by: request })
  }
}

/** Such an item only keeps the connection alive while the peer completes an incremental upload. */
const isKeepAlive = ({ cid, bytes }: AddedOutput): boolean => cid === undefined && bytes === undefined

/** An upload with its parameters. */
export interface Upload {
  readonly request: RestRequest
  readonly res: ServerResponse
  readonly add: Adder
  readonly parsed: ParsedAdd
  /** Set if the status must tell the outcome, however long the upload takes. */
  readonly answersAtEnd?: boolean
}

/** The format of the response to an upload. The REST API and the IPFS proxy each have their own. */
export interface AddResponseFormat {
  /** Returns the format that writes the start and the end of a streamed response. */
  form(res: ServerResponse): ListFormat
  encode(output: AddedOutput): string
  /** Sends the error response if the upload failed before the first line of a streamed response. */
  reject(res: ServerResponse, err: unknown, headers: readonly string[]): void
  /** Builds the error body for an add whose response is not streamed. */
  failure(message: string): string
  /** Writes one JSON value and a newline. */
  json(res: ServerResponse, status: number, text: string, headers: readonly string[]): void
}

/**
 * Handles `POST /add` and `POST /add/blocks`. The response is streamed during the upload, or sent after it
 * (docs/internals/go/rest.md#adding).
 */
export const uploadAdapters = (deps: AddDeps) => {
  const { api, clock } = deps
  const responder: AddResponseFormat = {
    form: (res) => (wantsNdjson(res.req) ? IN_BAND : uploadFormat(JSON_TYPE, inBandLine)),
    encode: addedOutput.encode,
    reject: writeError,
    failure: (message) => errorBody(500, message).trimEnd(),
    json: (res, status, text, headers) => writeJson(res, status, `${text}\n`, [...JSON_TYPE, ...headers]),
  }
  const goResponder: AddResponseFormat = {
    ...responder,
    encode: ({ singleCopy: _, ...output }) => addedOutput.encode(output),
  }
  const handlerOf =
    (adderFor: (contentType: string) => Adder, { answersAtEnd = false, isGoRoute = false } = {}) =>
    async (request: RestRequest, reply: FastifyReply) => {
      const adder = adderFor(request.header('content-type'))
      const add = booleanIn(request.query, 'publish') ? publishing(deps, adder) : adder
      const names = withoutKuboNames(request.query)
      const parsed = parseAddOptions(names, clock, request.knownPeers)
      const res = hijackReply(reply)
      const format = isGoRoute && !wantsNdjson(res.req) ? goResponder : responder
      await respondToAdd({ clock, responder: format }, { request, res, add, parsed, answersAtEnd })
    }
  return {
    add: handlerOf((contentType) => multipartAdder(api, boundaryOf(contentType)), { isGoRoute: true }),
    upload: handlerOf((contentType) => multipartAdder(api, boundaryOf(contentType)), { answersAtEnd: true }),
    addBlocks: handlerOf((contentType) => blocksAdder(api, contentType)),
  }
}

interface RespondDeps {
  readonly clock: Clock
  readonly responder: AddResponseFormat
}

export const respondToAdd = async (deps: RespondDeps, upload: Upload): Promise<void> => {
  const { request, add, parsed } = upload
  const { lateError } = parsed
  const options = {
    ...parsed.options,
    sizeHint: parsed.options.sizeHint ?? sizeHintOf(request.header('content-length')),
  }
  const run = async function* (): AsyncIterable<AddedOutput> {
    if (lateError !== undefined) throw lateError
    yield* add(request, options)
  }
  if (options.streamChannels) await stream(run(), upload, deps)
  else await collect(run(), upload, deps)
}

/**
 * Gives up the rest of a failed upload. Node would close the socket right after the response. With unread input, that
 * resets the connection, and the client would see EPIPE instead of the error.
 */
const abandon = async (request: RestRequest, res: ServerResponse, clock: Clock): Promise<void> => {
  await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
  const { socket } = res
  if (res.req.complete || socket?.destroySoon === undefined) return
  socket.destroySoon = () => {
    socket.end()
    clock.schedule(LINGER_MS, () => socket.destroy())
  }
}

const stream = async (
  added: AsyncIterable<AddedOutput>,
  { request, res, answersAtEnd }: Upload,
  { responder, clock }: RespondDeps,
): Promise<void> => {
  const form = responder.form(res)
  // Once the response has started, nginx stops forwarding the body of the request, and the upload would hang.
  const holdsResults = answersAtEnd || mayBeProxied(res.req)
  let held = ''
  const start = () => {
    if (res.headersSent || res.destroyed) return
    // After `Connection: close`, the `fetch` of Node 20 takes a broken connection for the end of the response.
    const keepsAlive = res.req.headers.connection?.toLowerCase() === 'keep-alive'
    if (keepsAlive) res.once('finish', () => res.req.complete || closeConnection(res.req))
    form.start(res, [...(keepsAlive ? NO_CACHE : RESPONSE_HEADERS), 'X-Chunked-Output', '1'])
    res.flushHeaders()
    if (held !== '') res.write(held)
    held = ''
  }
  const onDelay = () => {
    if (holdsResults && !res.req.complete) headerTimer = clock.schedule(HEADER_DELAY_MS, onDelay)
    else if (!answersAtEnd) start()
  }
  let headerTimer = clock.schedule(HEADER_DELAY_MS, onDelay)
  const writer = new LineWriter(res, clock)
  try {
    for await (const output of added) {
      if (holdsResults && !res.headersSent && held.length < HELD_MAX) {
        // Progress is of no use afterwards.
        if (output.cid !== undefined) held += `${responder.encode(output)}\n`
        continue
      }
      start()
      if (writer.push(isKeepAlive(output) ? '\n' : `${responder.encode(output)}\n`)) await writer.flush()
    }
  } catch (err) {
    headerTimer.cancel()
    writer.end()
    await abandon(request, res, clock)
    return res.headersSent ? form.end(res, [err]) : responder.reject(res, err, RESPONSE_HEADERS)
  }
  headerTimer.cancel()
  start()
  writer.end()
  await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
  form.end(res, [])
}

const collect = async (
  added: AsyncIterable<AddedOutput>,
  { request, res }: Upload,
  { responder, clock }: RespondDeps,
): Promise<void> => {
  const lines: string[] = []
  try {
    for await (const output of added) if (!isKeepAlive(output)) lines.push(responder.encode(output))
  } catch (err) {
    await abandon(request, res, clock)
    // If the response is not streamed, Go's errors all get status 500 (docs/internals/go/rest.md#responses-to-an-add).
    if (
      isOneOf(err, [
        'QUOTA_EXCEEDED',
        'PEER_FULL',
        'UPLOAD_TOO_LARGE',
        'TOKEN_INVALID',
        'ACCESS_DENIED',
        'NAME_CHANGED',
        'VERSION_REFUSED',
        'KEEP_UNCONFIRMED',
        'PUBLISH_REFUSED',
        'HIDDEN_ENTRIES',
        'BACKUPS_EXPOSED',
      ])
    )
      return responder.reject(res, err, RESPONSE_HEADERS)
    return responder.json(res, 500, responder.failure(errorText(err)), RESPONSE_HEADERS)
  }
  responder.json(res, 200, lines.length === 0 ? 'null' : `[${lines.join()}]`, RESPONSE_HEADERS)
}
