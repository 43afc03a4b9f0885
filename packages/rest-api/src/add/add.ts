import type { ServerResponse } from 'node:http'
import { type AddedOutput, type AddOptions, type Clock, type ClusterApi, errorText } from '@cluster/interface'
import type { FastifyReply } from 'fastify'
import { addedOutput } from '../contract/metric-json.ts'
import { type ListForm, listFormOf } from '../http/list-form.ts'
import { errorBody, JSON_TYPE, takeOver, writeError, writeJson } from '../http/raw-answer.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { LineWriter } from '../http/stream.ts'
import { type ParsedAdd, parseAddOptions, sizeHintOf } from './add-options.ts'
import { addSources, boundaryOf, carOf } from './add-sources.ts'
import { withoutKuboNames } from './kubo-names.ts'

export interface AddDeps {
  readonly api: ClusterApi
  readonly clock: Clock
}

const ANSWER_HEADERS = ['Cache-Control', 'no-cache', 'Connection', 'close']
/**
 * Milliseconds. If an add fails before its first line and within this time, the answer has the status of its error. It
 * is longer than the search for enough peers, and shorter than clients wait for an answer.
 */
const HEAD_AFTER_MS = 10_000

/**
 * After an error, the rest of the upload is read up to so many bytes and milliseconds. Many clients read the answer
 * only when they have sent everything.
 */
const DRAIN_BYTES = 16 * 1024 * 1024
const DRAIN_MS = 2_000

/** The part of the cluster that adds. */
export type Adds = Pick<ClusterApi, 'add' | 'addCar'>

async function* outputs(
  api: Adds,
  request: RestRequest,
  boundary: string,
  options: AddOptions,
): AsyncIterable<AddedOutput> {
  const asked = { signal: request.signal, by: request }
  if (options.format !== 'car') {
    yield* api.add(addSources(request.stream, boundary, options), options, asked)
    return
  }
  const { name, content } = await carOf(request.stream, boundary)
  for await (const output of api.addCar(content, options, asked)) yield { ...output, name: output.name || name }
}

/** An upload with its parameters. */
export interface Upload {
  readonly request: RestRequest
  readonly res: ServerResponse
  readonly boundary: string
  readonly parsed: ParsedAdd
}

/** The format of the answer: that of the REST API, or that of IPFS. */
export interface AddAnswer {
  /** The start and the end of a streamed answer. */
  form(res: ServerResponse): ListForm
  encode(output: AddedOutput): string
  /** Answers a streamed add that has failed before its first line. */
  refuse(res: ServerResponse, err: unknown, headers: readonly string[]): void
  /** The body if an add without streaming has failed. */
  failure(message: string): string
  /** Writes one JSON value with a line break. */
  json(res: ServerResponse, status: number, text: string, headers: readonly string[]): void
}

/** Handles `POST /add`. The answer comes while the upload is read, or at its end (docs/go/rest.md#adding). */
export const createAdd = ({ api, clock }: AddDeps) => {
  const answer: AddAnswer = {
    form: (res) => listFormOf(res, false),
    encode: addedOutput.encode,
    refuse: writeError,
    failure: (message) => errorBody(500, message).trimEnd(),
    json: (res, status, text, headers) => writeJson(res, status, `${text}\n`, [...JSON_TYPE, ...headers]),
  }
  return async (request: RestRequest, reply: FastifyReply): Promise<void> => {
    const boundary = boundaryOf(request.header('content-type'))
    const names = withoutKuboNames(request.query)
    const parsed = parseAddOptions(names, clock)
    await answerAdd({ api, clock, answer }, { request, res: takeOver(reply), boundary, parsed })
  }
}

interface AnswerDeps {
  readonly api: Adds
  readonly clock: Clock
  readonly answer: AddAnswer
}

export const answerAdd = async (deps: AnswerDeps, upload: Upload): Promise<void> => {
  const { request, boundary, parsed } = upload
  const { lateError } = parsed
  const options = {
    ...parsed.options,
    sizeHint: parsed.options.sizeHint ?? sizeHintOf(request.header('content-length')),
  }
  const run = async function* (): AsyncIterable<AddedOutput> {
    if (lateError !== undefined) throw lateError
    yield* outputs(deps.api, request, boundary, options)
  }
  if (options.streamChannels) await stream(run(), upload, deps)
  else await collect(run(), upload, deps)
}

const stream = async (
  added: AsyncIterable<AddedOutput>,
  { request, res }: Upload,
  { answer, clock }: AnswerDeps,
): Promise<void> => {
  const form = answer.form(res)
  const start = () => {
    if (res.headersSent || res.destroyed) return
    form.start(res, [...ANSWER_HEADERS, 'X-Chunked-Output', '1'])
    res.flushHeaders()
  }
  const waited = clock.schedule(HEAD_AFTER_MS, start)
  const writer = new LineWriter(res, clock)
  try {
    for await (const output of added) {
      start()
      if (writer.push(`${answer.encode(output)}\n`)) await writer.flush()
    }
  } catch (err) {
    waited.cancel()
    writer.end()
    await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
    return res.headersSent ? form.end(res, [err]) : answer.refuse(res, err, ANSWER_HEADERS)
  }
  waited.cancel()
  start()
  writer.end()
  await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
  form.end(res, [])
}

const collect = async (
  added: AsyncIterable<AddedOutput>,
  { request, res }: Upload,
  { answer, clock }: AnswerDeps,
): Promise<void> => {
  const lines: string[] = []
  try {
    for await (const output of added) lines.push(answer.encode(output))
  } catch (err) {
    await request.drain(DRAIN_BYTES, DRAIN_MS, clock)
    // The status is 500 for every error (docs/go/rest.md#answers-to-an-add).
    return answer.json(res, 500, answer.failure(errorText(err)), ANSWER_HEADERS)
  }
  answer.json(res, 200, lines.length === 0 ? 'null' : `[${lines.join()}]`, ANSWER_HEADERS)
}
