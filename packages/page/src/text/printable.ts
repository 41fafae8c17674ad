/** Escaping of control and bidirectional characters in untrusted names. */

/** Control and bidirectional override characters: `\u{202e}gpj.exe` is displayed as `exe.jpg`. */
const UNSAFE = /[\p{Cc}\p{Zl}\p{Zp}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu

export function printable(name: string): string {
  return name.replace(UNSAFE, (char) => `\\u{${(char.codePointAt(0) as number).toString(16)}}`)
}
