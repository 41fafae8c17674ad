/** Escaping of untrusted text for terminals, and quoting for shells. */

/**
 * Control and formatting characters (C0, DEL, C1, zero-width, bidirectional), line and paragraph
 * separators, lone surrogates: what could move the cursor, hide text or change what a terminal does.
 */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu

/** Escapes an untrusted name for a terminal: `a\u{1b}[2Jb`. Backslashes are doubled, so it is reversible. */
export function safe(text: string): string {
  return text
    .replaceAll('\\', '\\\\')
    .replace(UNSAFE, (char) => `\\u{${(char.codePointAt(0) as number).toString(16)}}`)
}

/** Like `safe` for untrusted messages, but newlines, tabs and backslashes are kept. */
export function safeProse(text: string): string {
  return text.replace(UNSAFE, (char) =>
    char === '\n' || char === '\t' ? char : `\\u{${(char.codePointAt(0) as number).toString(16)}}`
  )
}

/** Shell-quotes a text if necessary. Unsafe characters use the `$'…'` syntax of bash and zsh. */
export function quoted(text: string): string {
  if (/^[\w./@%+=:,-]+$/.test(text)) return text
  if (text.search(UNSAFE) < 0) return `'${text.replaceAll("'", "'\\''")}'`
  const written = text.replace(/['\\]/g, '\\$&').replace(UNSAFE, (char) => {
    return `\\U${(char.codePointAt(0) as number).toString(16).padStart(8, '0')}`
  })
  return `$'${written}'`
}

/** Quotes a command's last argument, with `--` before it if it starts with a dash. */
export function operand(text: string): string {
  return text.startsWith('-') ? `-- ${quoted(text)}` : quoted(text)
}
