/** Parser for uploads: a raw body with one file, or multipart/form-data with several. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { CairnError } from '@cairn/core'
import { readForm } from '../http/form.ts'
import { COPIED, readBody } from '../http/request-body.ts'
import { withAdmission } from '../http/upload-admission.ts'

const FILES_MAX = 1_000

export interface UploadedFile {
  name: string | undefined
  bytes: AsyncIterable<Uint8Array>
}

/**
 * The files of a request. Each must be read before the next is asked for.
 * @throws CairnError BAD_REQUEST, TOO_LARGE, TIMEOUT, BUSY
 */
export async function* filesIn(
  req: IncomingMessage,
  res: ServerResponse
): AsyncGenerator<UploadedFile, void> {
  const contentType = req.headers['content-type'] ?? ''
  if (!/^multipart\/form-data/i.test(contentType)) {
    yield { name: undefined, bytes: withAdmission(readBody(req, COPIED), res) }
    return
  }
  const options = { contentType, malformed, preservePath: true, limits: { files: FILES_MAX } }
  for await (const part of readForm(withAdmission(readBody(req), res), options)) {
    if (part.type === 'file') yield { name: part.filename, bytes: part.bytes }
    else if (part.type === 'too-many-files')
      throw new CairnError('TOO_LARGE', `the form has more than ${FILES_MAX} files`, {
        hint: 'split it into several'
      })
  }
}

function malformed(reason: string): CairnError {
  return new CairnError('BAD_REQUEST', `the form cannot be read: ${reason}`, {
    hint: 'send multipart/form-data as browsers and curl -F do'
  })
}
