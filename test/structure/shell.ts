// beside others
/** The modules of a node declare the ports that they use. Only the wiring takes the whole `Shell`. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lineAt, read } from './source.ts'
import { filesBelow, none, textOf } from './tree.ts'

const SOURCES = 'packages/node/src'
const API = ['cairn-node.ts', 'health-api.ts', 'pins-api.ts', 'refs-api.ts']
const WIRING = [
  ...API,
  'disk.ts',
  'node.ts',
  'participation.ts',
  'perform.ts',
  'running.ts',
  'shell/shell.ts'
]
/** Any use but an import, `Pick<Shell, …>` and `Shell['port']`. */
const WHOLE = /\bShell\b(?<!(?:Pick<\s*|import (?:type )?\{[^{}]*)Shell)(?!\[)/g

function wholeUses(text: string): number[] {
  const { code } = read(text)
  return [...code.matchAll(WHOLE)].map(({ index }) => lineAt(code, index))
}

const shell = suite('shell')

shell('the check tells the whole from its ports', () => {
  const ports = "import type { Shell } from './shell.ts'\ntype A = Pick<Shell, 'id'> | Shell['log']\n"
  assert.equal(wholeUses(`${ports}let b: () => Shell\ntype C = Omit<Shell, 'id'>`), [3, 4])
})

shell('only the wiring takes the whole', () => {
  const modules = filesBelow(SOURCES, '.ts').filter(
    (path) => !WIRING.includes(path.slice(SOURCES.length + 1))
  )
  none(
    modules.flatMap((path) => wholeUses(textOf(path)).map((line) => `${path}:${line}`)),
    "declare the ports that the file uses, as in Pick<Shell, 'core' | 'store'>"
  )
})

shell.run()
