/** First import of the published library: on an old Node it throws a version error, not an obscure one. */
import { tooOldText } from './local/node-version.ts'

const tooOld = tooOldText('cairn-store')
if (tooOld !== undefined) throw new Error(tooOld)
