/** The parts of the launcher that the build and a clone's own launcher use. */
export { runScript } from './local/cached-script.ts'
export { commandNameIn, DATA_COMMANDS } from './local/command-name.ts'
