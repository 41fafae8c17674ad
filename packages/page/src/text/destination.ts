/** Validation of the names and folders that users type when they create, rename or move an entry. */

/** @throws Error */
export function checkedName(name: string): string {
  if (/^\.{0,2}$|\//.test(name)) throw new Error('A name cannot be empty, "." or "..", or contain "/".')
  return name
}

/** The key prefix of a typed folder: empty for the top, else with a trailing slash. @throws Error */
export function folderPrefix(typed: string): string {
  const names = typed.split('/').filter((name) => name.trim() !== '')
  return names.map((name) => `${checkedName(name.trim())}/`).join('')
}
