/**
 * The commands that messages advise are parsed by the real CLI, and none is run. A message must give a
 * complete command, with placeholders in capitals. A help text may name a command without its arguments.
 */
// beside others

import { buildProgram, CommanderError } from '@cairn/cli'
import { CairnError } from '@cairn/core'
import { sentence } from '@cairn/page'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { filesBelow, none, textOf } from './tree.ts'

/** Stands for `${…}`, which may be an argument or more text. */
const EXPRESSION = 'EXPRESSION'
const COMMAND = /(?<![\w./@-])cairn((?: (?:[\w./@:=~…-]|,(?=\w))+)+)/g
/** `cairn` as a name or a variable, or in the label of a key derivation, which ends with its version. */
const NOT_A_COMMAND = /^(?:(?:on|that|needs|speaks|reads|could|=|\.\.\.|EXPRESSION)(?!\w)|(?:[a-z]+ )+1\b)/
/** Words that continue the sentence after a command. */
const PROSE = /^(?:and|or|to|for|with|in|if|there|again|lists|shows|restores|replaces)$/
/** After these the command is the subject of a statement, and no advice. */
const STATEMENT = /^(?:needs|does|runs|writes)$/
const INCOMPLETE = /^commander\.(?:missing|optionMissing|help$)/
/** Texts with a part of a command that advise nothing: comparisons, headings and prefixes. */
const FRAGMENT = /=== 'cairn.*|Options of cairn.*|\.usage\(.*|const cairn = .*/g
const PARSED = Symbol('parsed')

const root = await buildProgram({ streams: process, exit: 0 }, [])
type Command = typeof root
const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)]

const helpTexts = allOf(root)
  .flatMap((one) => [
    one.summary(),
    one.description(),
    ...[...one.options, ...one.registeredArguments].map(({ description }) => description)
  ])
  .join('\n')

root.hook('preAction', () => {
  throw PARSED
})
for (const command of allOf(root)) {
  command.outputHelp = () => {}
  for (const parameter of [...command.options, ...command.registeredArguments]) {
    const { parseArg } = parameter
    if (parseArg)
      parameter.argParser((text, previous) => (/^[A-Z…]/.test(text) ? text : parseArg(text, previous)))
  }
}

/** Removes comments and patterns, joins concatenations, and moves expressions to lines of their own. */
function flattened(source: string): string {
  let text = source
    .replace(/ \{[\w.()]+\}(?=.*<\/code>)/g, ` ${EXPRESSION}`)
    .replace(/^ *\/\*\*[\s\S]*?\*\/|(?:^| )\/\/ .*|\.replace\(\/.*/gm, '')
    .replace(FRAGMENT, '')
    .replace(/['"`] \+\s+['"`]/g, '')
    .replace(/\$\{cairn\}/g, 'cairn')
  const expressions: string[] = []
  for (let before = ''; before !== text;) {
    before = text
    text = text.replace(/\$\{([^{}]*)\}/g, (_, code: string) => {
      expressions.push(code)
      return EXPRESSION
    })
  }
  return [text, ...expressions].join('\n')
}

/** Splits the words after `cairn` into its arguments and the next word of the sentence. */
function argumentsIn(text: string): { args: string[]; next?: string } {
  const words = text.replace(/[.:](?: .*)?$/, '').split(' ')
  let [command, operands] = [root, 0]
  for (let i = 0; i < words.length; i++) {
    const word = words[i] as string
    const below = command.commands.find((one) => one.name() === word)
    const isNeeded = command === root || command.registeredArguments[operands]?.required === true
    if (below !== undefined) command = below
    else if (/^-./.test(word)) {
      const options = [root, ...allOf(command)].flatMap((one) => one.options)
      if (options.some(({ long, short, required }) => required && [long, short].includes(word))) i++
    } else if (
      PROSE.test(word) ||
      STATEMENT.test(word) ||
      (!isNeeded && /^(?:[a-z]+|EXPRESSION)$/.test(word))
    )
      return { args: words.slice(0, i), next: word }
    else operands++
  }
  return { args: words }
}

async function problemOf(args: readonly string[], mayBeIncomplete: boolean): Promise<string | undefined> {
  try {
    await root.parseAsync(args, { from: 'user' })
  } catch (error) {
    if (error === PARSED) return undefined
    if (CairnError.is(error)) return error.message
    if (!(error instanceof CommanderError)) throw error
    if (error.exitCode === 0 || (mayBeIncomplete && INCOMPLETE.test(error.code))) return undefined
    return error.code === 'commander.help' ? 'a subcommand is missing' : error.message
  }
  throw new Error(`cairn ${args.join(' ')} has run`)
}

/** For each command in a source, its problem, if any. */
async function check(source: string): Promise<(string | undefined)[]> {
  const text = source.includes('cairn') ? flattened(source) : ''
  const problems: (string | undefined)[] = []
  for (const { 0: all, 1: words = '', index } of text.matchAll(COMMAND)) {
    if (NOT_A_COMMAND.test(words.trim()) || words.startsWith(' help ')) continue
    const { args, next = '' } = argumentsIn(words.trim())
    const lead = /[^'"\n]{0,20}$/.exec(text.slice(Math.max(0, index - 20), index))?.[0] ?? ''
    const isHelp = lead !== '' && helpTexts.includes(lead + all)
    const problem = await problemOf(args, isHelp || STATEMENT.test(next))
    problems.push(problem && `cairn ${args.join(' ')}: ${problem}`)
  }
  return problems
}

const advice = suite('advice')

advice('the check finds unknown commands and options, wrong values and missing arguments', async () => {
  const wrong = ['cairn lss', 'cairn ls --al', 'cairn get shows it', 'cairn ref', 'cairn start --lend 5/day']
  for (const text of wrong) assert.type((await check(`hint: 'run ${text}.'`))[0], 'string', text)
  const right = ["cairn get ' +\n 'NAME -o DIR", `cairn rm \${name} again`, 'cairn ls lists them']
  for (const text of right) assert.equal(await check(`hint: 'run ${text}.'`), [undefined], text)
})

advice('every command in a message is complete and valid', async () => {
  const sources = filesBelow('packages', '.ts').filter(
    // hints.ts has the patterns that match messages.
    (path) => /^packages\/\w+\/src\//.test(path) && path !== 'packages/core/src/base/hints.ts'
  )
  const found: (string | undefined)[] = []
  for (const path of sources)
    found.push(...(await check(textOf(path))).map((problem) => problem && `${path}: ${problem}`))
  assert.ok(found.length > 300, `only ${found.length} commands were found`)
  none(
    found.filter((problem) => problem !== undefined),
    'these commands do not work as printed'
  )
})

const PAGE = 'packages/page/src/'
/** The build's own options, the rule itself, and what a computer without Cairn needs. */
const MAY_NAME_COMMANDS = ['built.source.ts', 'text/advice.ts', 'text/invite.ts'].map((path) => PAGE + path)
/** Independent of the page's own list of commands. */
const TERMINAL = new RegExp(
  `(?<![\\w./@-])(?:cairn (?:${root.commands.map((one) => one.name()).join('|')})\\b|--[a-z]{2})`
)

advice('the web UI names no command, and shows messages only through `sentence`', () => {
  const sources = ['.ts', '.tsx', '.html'].flatMap((ending) => filesBelow(PAGE.slice(0, -1), ending))
  const isRaw = (line: string) =>
    /\.(?:message|hint)\b/.test(line) && !/(?:sentence|withoutCommands|\.test)\(/.test(line)
  const lines = [...new Set(sources)]
    .filter((path) => !MAY_NAME_COMMANDS.includes(path))
    .flatMap((path) =>
      flattened(textOf(path))
        .split('\n')
        .map((line) => ({ path, line }))
    )
  none(
    lines
      .filter(({ path, line }) => TERMINAL.test(line) || (path.endsWith('.tsx') && isRaw(line)))
      .map(({ path, line }) => `${path}: ${line.trim()}`),
    'the user of the web UI may have no terminal'
  )
})

advice('no message of the other packages keeps its command in the web UI', () => {
  const texts = filesBelow('packages', '.ts')
    .filter((path) => /^packages\/\w+\/src\//.test(path) && !path.startsWith(PAGE))
    .flatMap((path) => flattened(textOf(path)).match(/'[^'"\n]*'|`[^`"\n]*`/g) ?? [])
    .map((literal) => `it failed; ${literal.slice(1, -1).replaceAll('\\n', '\n')}`)
    .filter((text) => TERMINAL.test(text))
  assert.ok(texts.length > 500, `only ${texts.length} texts were found`)
  none(
    texts.map(sentence).filter((text) => TERMINAL.test(text)),
    `extend ${PAGE}text/advice.ts`
  )
})

advice('the short help has the commands of the README', () => {
  const used = [...textOf('README.md').matchAll(/(?:^|[`$|] ?)cairn (\w+)/gm)].map(([, name]) => `${name}`)
  assert.ok(used.includes('put'))
  none(
    used.filter((name) => name !== 'help' && !root.helpInformation().includes(`\n  ${name} `)),
    'add them to packages/cli/src/output/short-help.ts'
  )
})

advice.run()
