/** An answer that is no content: its status, and a sentence for who reads it. */
import { CairnError, type ErrorCode } from '@cairn/core'

/** The code that a program reads if no error of the node stands behind the refusal. */
const CODES: Readonly<Record<number, ErrorCode>> = {
  403: 'FORBIDDEN',
  404: 'NOT_FOUND',
  405: 'NOT_FOUND',
  412: 'PRECONDITION_FAILED',
  503: 'BUSY'
}

export class HttpError extends Error {
  override readonly name = 'Refusal'
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  /** The same as an error, for programs. */
  readonly error: CairnError

  constructor(
    status: number,
    message: string,
    headers: Readonly<Record<string, string>> = {},
    error = new CairnError(CODES[status] ?? 'BAD_REQUEST', message)
  ) {
    super(message)
    this.status = status
    this.headers = headers
    this.error = error
  }
}
