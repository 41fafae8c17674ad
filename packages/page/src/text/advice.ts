/**
 * The node and the CLI word their advice for a terminal, which the page's user may not have. The page keeps
 * what has happened, and leaves out every clause that names a command or an option.
 */

const SUBCOMMANDS = `backup car cat cluster config disk doctor expel find forget fsck gc get import invite
  join key leave lent ls mirror network open origin peers pin put receipts recover ref refuse restore rm s3
  service share start stat status stop store sums testnet token trash usage verify whatif`.split(/\s+/)

/** A command or an option. With an extension it is the name of a file. */
const COMMAND = new RegExp(
  `(?<![\\w./@-])(?:cairn (?:${SUBCOMMANDS.join('|')})|--[a-z][\\w-]+)(?![\\w-]|\\.\\w)`
)

/** After a clause. The separator stays with it. */
const CLAUSE_END = /(?<=[.;] | · |\n)/
/** What links advice to the statement before it. */
const LINK = /: |, (?=which |so |or |and |but |unless )/g
/** Such a beginning means nothing without the command that follows it. */
const PURPOSE = /^\s*(?:to|if|for|until|after|unless|on|or|then)\b/i

/** Users' names are in quotes, and may look like anything. */
const commandIn = (text: string): number =>
  text.replace(/"[^"\n]*"/g, (quoted) => '_'.repeat(quoted.length)).search(COMMAND)

/** `nas is offline; run cairn forget NODE` -> `nas is offline` */
export function withoutCommands(text: string): string {
  if (commandIn(text) < 0) return text
  return text
    .replace(/ \([^()]*\)/g, (remark) => (commandIn(remark) < 0 ? remark : ''))
    .split(CLAUSE_END)
    .map((clause, i) => statementOf(clause, i === 0))
    .join('')
    .replace(/[\s;·]+$/, '')
}

/** @param isFirst the clause says what has happened, so it is never dropped */
function statementOf(clause: string, isFirst: boolean): string {
  const at = commandIn(clause)
  if (at < 0) return clause
  const end = [...clause.slice(0, at).matchAll(LINK)].at(-1)?.index
  // A command that has failed comes before its reason.
  if (end === undefined) return isFirst ? (clause.slice(at).split(/: (.+)/s)[1] ?? clause) : ''
  if (!isFirst && PURPOSE.test(clause)) return ''
  return clause.slice(0, end) + (/(?:[.;] | · |\n)$/.exec(clause)?.[0] ?? '')
}
