/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { settlingTimeMs } from './local/settling-time.ts'
export { buildProgram, CommanderError } from './program.ts'
