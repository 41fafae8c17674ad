/** Messages between the test runner and its workers. */

/** A file to run. Paths are absolute. */
export interface Assignment {
  path: string
  preloads: readonly string[]
  env: NodeJS.ProcessEnv
}

/** A worker reports the end of a file on stdout, so that the report cannot overtake the file's output. */
export const endLine = (exitCode: number): string => `\0ended with ${exitCode}\n`
export const END_LINE = /\0ended with (\d+)\n/
