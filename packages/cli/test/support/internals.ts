/** Parts of the CLI that tests in other folders need, and that the package does not export. */

export { backupJobs } from '../../src/local/backup-jobs.ts'
export { openMachine } from '../../src/machine/calls.ts'
export { EXIT } from '../../src/output/failure.ts'
export { buildProgram } from '../../src/program.ts'
export { writeRunning } from '../../src/session/home.ts'
export { openHost } from '../../src/session/host.ts'
export { ownSecret, secretsOf } from '../../src/session/secret.ts'
