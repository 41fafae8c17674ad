/** The exit codes of `cairn` that a random run expects, from docs/reference/cli.md. */
export const EXIT = { usage: 2, notFound: 4, underReplicated: 6, integrity: 7, full: 9, incomplete: 10 }
