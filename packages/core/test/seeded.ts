/**
 * Preloaded by the runner so that property tests draw the same cases each time and never fail by chance.
 * `CAIRN_SEED` selects other cases, and so does running a test file directly.
 */
import { configureGlobal } from 'fast-check'

configureGlobal({ seed: Number(process.env.CAIRN_SEED ?? 1) })
