/**
 * Completion of advised commands. Messages are written with plain commands such as `cairn status`, also by
 * the node, which cannot know what the user typed. This adds the options that select the node and the key, so
 * that each command works as printed.
 */
import { quoted } from './format.ts'

/** The typed options without which a follow-up command would act on another node, or on other names. */
export interface Selection {
  home?: string
  node?: readonly string[]
  trust?: readonly string[]
  key?: string
}

/** These act on a data directory, and never through `--node`. */
const LOCAL_COMMANDS = ['start', 'stop', 'join', 'cluster', 'testnet', 'service', 'config', 'store']

/** The start of a command, or else a quoted text, which is the user's and stays as it is. */
const COMMAND = /(?<![\w./@-])cairn(?= (--key \S+ )?([a-z\d]+)(?![\w-]))|(?<!\w)'[^'\n]*'|"[^"\n]*"/g
const CLAUSE_END = /(?<!:)\n|[.;] | · |, (?:and|or) | \(| {6}/
/** The wordings of a clause whose command is for another machine. */
const ELSEWHERE = [
  /\b(?:on|from) (?:a|another|the other|its) (?:running )?(?:node|machine)\b/i,
  /\bcairn \w+ on\b(?! this)/,
  /\bthere\b(?! is| are)/i,
  /\b(?:others join|ssh)\b/i
]
/** A command with one of these is complete. */
const COMPLETE = / --(?:home|help)\b/

/** @param commands the names of all commands */
export function withSelection(text: string, selection: Selection, commands: readonly string[]): string {
  return text.replace(COMMAND, (match, ownKey: string | undefined, name: string | undefined, at: number) => {
    if (name === undefined || !commands.includes(name)) return match
    const before = text.slice(0, at).split(CLAUSE_END).at(-1)
    const [rest = ''] = text.slice(at).split(CLAUSE_END, 1)
    if (ELSEWHERE.some((wording) => wording.test(before + rest)) || COMPLETE.test(rest)) return match
    const { home, node = [], trust = [], key } = selection
    const words = [match, ...option('home', home)]
    if (LOCAL_COMMANDS.includes(name)) return words.join(' ')
    words.push(...node.flatMap((url) => option('node', url)), ...trust.flatMap((one) => option('trust', one)))
    // `cairn key` manages the keys, and is advised when the typed one does not exist.
    if (ownKey === undefined && name !== 'key') words.push(...option('key', key))
    return words.join(' ')
  })
}

function option(name: keyof Selection, value: string | undefined): string[] {
  return value === undefined ? [] : [`--${name}`, quoted(value)]
}
