/** Conversion of paths for the file system, restoring the raw bytes of names that are not UTF-8. */
import { bytesOfName, RAW } from '../text/raw-names.ts'

/** Whether names may be any bytes. macOS takes only text, and Windows has 16-bit units. */
const ALLOWS_RAW_BYTES = process.platform !== 'darwin' && process.platform !== 'win32'

/** The path in the form that the filesystem takes. */
export function diskPath(path: string): string | Buffer {
  if (!ALLOWS_RAW_BYTES || !RAW.test(path)) return path
  const names = path.split('/').map(bytesOfName)
  return Buffer.concat(names.flatMap((name, i) => (i === 0 ? [name] : [Buffer.of(0x2f), name])))
}
