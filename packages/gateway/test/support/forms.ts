/** Bodies of multipart/form-data with a fixed boundary. */

export const FORM_TYPE = 'multipart/form-data; boundary=Mark'

export function formOf(files: readonly (Uint8Array | string)[], fields: Record<string, string> = {}): Buffer {
  const head = (parameters: string): string =>
    `--Mark\r\nContent-Disposition: form-data; ${parameters}\r\n\r\n`
  const pieces = [
    ...Object.entries(fields).flatMap(([name, value]) => [head(`name="${name}"`), value, '\r\n']),
    ...files.flatMap((file, i) => [head(`name="file"; filename="${i}"`), file, '\r\n']),
    '--Mark--\r\n'
  ]
  return Buffer.concat(pieces.map((piece) => Buffer.from(piece)))
}
