/** Parts of the CLI that tests in other folders need, and that the package does not export. */
export { EXIT } from '../../src/output/failure.ts'
export { buildProgram } from '../../src/program.ts'
export { ownSecret, secretsOf } from '../../src/session/secret.ts'
