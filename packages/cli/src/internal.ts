/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { signalProcess, untilGone } from './local/processes.ts'
export { buildProgram, CommanderError } from './program.ts'
export { readRunning } from './session/home.ts'
