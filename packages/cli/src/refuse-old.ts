/** What the published library imports first: an old Node says so, and not which function it lacks. */
import { tooOldText } from './local/node-version.ts'

const tooOld = tooOldText('cairn-store')
if (tooOld !== undefined) throw new Error(tooOld)
