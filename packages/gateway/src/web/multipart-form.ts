/** Parser for uploads: a raw body with one file, or multipart/form-data with several. */
import { on } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { CairnError, isError } from '@cairn/core'
import { Busboy, type BusboyInstance } from '@fastify/busboy'
import { COPIED, readBody } from '../http/streams.ts'

const FILES_MAX = 1_000

export interface UploadedFile {
  name: string | undefined
  bytes: AsyncIterable<Uint8Array>
}

/**
 * The files of a request. Each must be read before the next is asked for.
 * @throws CairnError BAD_REQUEST, TIMEOUT
 */
export async function* filesIn(req: IncomingMessage): AsyncGenerator<UploadedFile, void> {
  const type = req.headers['content-type'] ?? ''
  if (/^multipart\/form-data/i.test(type)) yield* filesInForm(req, type)
  else yield { name: undefined, bytes: readBody(req, COPIED) }
}

async function* filesInForm(req: IncomingMessage, type: string): AsyncGenerator<UploadedFile, void> {
  const form = openForm(type)
  let currentFile: Readable | undefined
  const failure = new AbortController()
  const feeding = pipeline(readBody(req), form).catch((cause: unknown) => {
    const error = CairnError.is(cause) ? cause : badForm(cause)
    currentFile?.destroy(error) // otherwise its reader would wait forever
    failure.abort(error)
  })
  try {
    for await (const [, bytes, name] of on(form, 'file', { close: ['finish'], signal: failure.signal })) {
      currentFile = bytes as Readable
      yield { name: name as string | undefined, bytes: readPart(currentFile) }
    }
  } catch (error) {
    failure.signal.throwIfAborted()
    throw CairnError.is(error) ? error : badForm(error)
  } finally {
    form.destroy()
    await feeding
  }
}

/** Reads a part. If it ends too soon, that is the client's fault. */
async function* readPart(part: Readable): AsyncGenerator<Uint8Array, void> {
  try {
    yield* part as AsyncIterable<Uint8Array>
  } catch (cause) {
    throw CairnError.is(cause) ? cause : badForm(cause)
  }
}

function openForm(type: string): BusboyInstance {
  try {
    const form = new Busboy({
      headers: { 'content-type': type },
      preservePath: true,
      limits: { files: FILES_MAX }
    })
    return form.on('filesLimit', () => {
      form.destroy(
        new CairnError('TOO_LARGE', `the form has more than ${FILES_MAX} files`, {
          hint: 'split it into several'
        })
      )
    })
  } catch (cause) {
    throw badForm(cause)
  }
}

function badForm(cause: unknown): CairnError {
  const why = isError(cause) ? cause.message : 'it ends too soon'
  return new CairnError('BAD_REQUEST', `the form cannot be read: ${why}`, {
    cause,
    hint: 'send multipart/form-data as browsers and curl -F do'
  })
}
