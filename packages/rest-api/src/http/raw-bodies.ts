import type { FastifyInstance } from 'fastify'

/** Disables fastify's body parsing, so that the handlers can read the raw body. */
export const disableBodyParsing = (app: FastifyInstance): void => {
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', (_request, _body, done) => done(null))
  app.addHook('onRequest', (request, _reply, done) => {
    // Hide the content type from fastify, which rejects unknown types. Go ignores the content type of most requests,
    // and clients rely on that.
    if (request.raw.headers['content-type'] !== undefined) request.headers = { 'content-type': undefined }
    done()
  })
}
