/** The results that a command prints with `--json`, one object or list per line. */
export function rowsOf<T>(stdout: string): T[] {
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)))
}
