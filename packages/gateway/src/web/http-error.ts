/** Error response of the file gateway: an HTTP status and a one-line message. */
import { CairnError, type ErrorCode } from '@cairn/core'

/** Error codes for responses that no CairnError caused. */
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
  /** The equivalent CairnError, for JSON responses. */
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
