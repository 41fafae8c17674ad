/** The library's reference page: every export of the published packages, from its declaration and comment. */
import {
  isClassDeclaration,
  isInterfaceDeclaration,
  isMethodSignatureDeclaration,
  isTypeAliasDeclaration,
  type Node
} from 'typescript/ast'
import { NodeBuilderFlags, type Project, type Symbol as TypeSymbol } from 'typescript/sync'
import { declarationsOf, isValue, type Library } from './library-exports.ts'
import { code, page, table } from './markdown.ts'

interface Export {
  symbol: TypeSymbol
  node: Node
  /** The first entry point that has it. */
  from: string
}

/** These come before the other objects. */
const EVERYDAY_OBJECTS = ['Client', 'Got', 'Put', 'Bucket', 'Refs', 'RefHistory', 'Pins', 'CairnNode']

export function libraryPage({ project, exports }: Library): string {
  const all = new Map<TypeSymbol, Export>()
  for (const [from, symbols] of exports)
    for (const symbol of symbols.filter((one) => !all.has(one)))
      all.set(symbol, { symbol, node: declarationsOf(symbol)[0] as Node, from })
  const groups = Object.groupBy(all.values(), groupOf)
  const { functions = [], objects = [], options = [], data = [] } = groups
  const section = ({ symbol, node, from }: Export): string[] => [
    `### ${symbol.name}`,
    [`${code(headOf(node))}, from ${code(from)}.`, commentOf(node)].join(' ').trim(),
    table(
      ['member', 'meaning'],
      membersOf(node).map((member) => [code(signatureOf(member)), commentOf(member)])
    )
  ]
  return page('Library', [
    'These are all the exports of the two packages. `cairn-store` also has everything that `cairn-client` ' +
      'has. For examples, see [Using the library](../use/library.md), and for what later releases keep, ' +
      '[the promise](../compatibility.md#the-promise). `CID` is the class of `multiformats`.',
    '## Functions',
    table(
      ['function', 'from', 'meaning'],
      functions.map(({ node, from }) => [code(signatureOf(node)), code(from), commentOf(node)])
    ),
    '## Objects',
    ...objects.toSorted((a, b) => rankOf(a) - rankOf(b)).flatMap(section),
    '## Options',
    ...options.flatMap(section),
    '## Other types',
    'An editor shows the comment of each field.',
    table(
      ['type', 'from', 'meaning'],
      data.map((one) => [code(definitionOf(project, one)), code(one.from), commentOf(one.node)])
    )
  ])
}

function rankOf({ symbol }: Export): number {
  const rank = EVERYDAY_OBJECTS.indexOf(symbol.name)
  return rank < 0 ? EVERYDAY_OBJECTS.length : rank
}

function groupOf({ symbol, node }: Export): 'functions' | 'objects' | 'options' | 'data' {
  if (isClassDeclaration(node)) return 'objects'
  if (isValue(symbol)) return 'functions'
  if (symbol.name.endsWith('Options') && membersOf(node).length > 0) return 'options'
  return membersOf(node).some(isMethodSignatureDeclaration) ? 'objects' : 'data'
}

function membersOf(node: Node): readonly Node[] {
  return isInterfaceDeclaration(node) || isClassDeclaration(node) ? [...node.members] : []
}

/** Such as `interface Admin extends NodeCalls`. */
function headOf(node: Node): string {
  return signatureOf(node).replace(/ \{.*/, '')
}

/** A type that is derived from a constant is written out, because the constant is not exported. */
function definitionOf({ checker }: Project, { symbol, node }: Export): string {
  const written = signatureOf(node).replace(/^(?:interface|type) /, '')
  if (!isTypeAliasDeclaration(node) || !/\btypeof\b/.test(written)) return written
  const flags = NodeBuilderFlags.InTypeAlias | NodeBuilderFlags.NoTruncation
  const type = checker.typeToString(checker.getDeclaredTypeOfSymbol(symbol), undefined, flags)
  return `${symbol.name} = ${type.replaceAll('"', "'")}`
}

/** A declaration on one line, without its comments and its body. */
function signatureOf(node: Node): string {
  const { body } = node as { body?: Node }
  return node
    .getText()
    .slice(0, body && body.getStart() - node.getStart())
    .replace(/\/\*[\s\S]*?\*\/|\/\/ .*/g, '')
    .replace(/^export (?:async )?(?:function )?/, '')
    .replace(/([=:])\s+\| /g, '$1 ')
    .replace(/([\w'>\])}])\s*\n\s*(?=extends )/g, '$1 ')
    .replace(/([\w'>\])}])\s*\n\s*(?=[\w[])/g, '$1; ')
    .replace(/([(<])\s+|\s+([)>])/g, '$1$2')
    .replace(/\s+/g, ' ')
    .trim()
}

/** The doc comment on one line, without its example. */
function commentOf(node: Node): string {
  return (node.jsDoc?.at(-1)?.getText() ?? '')
    .replace(/^\/\*\*|\s*\*\/$|^ *\* ?/gm, '')
    .replace(/@example[\s\S]*?(?=@throws|$)/, '')
    .replace(/@param (\w+)/g, '`$1`:')
    .replace('@throws', 'Throws')
    .replace(/\s+/g, ' ')
    .trim()
}
