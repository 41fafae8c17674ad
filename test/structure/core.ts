// beside others
/**
 * Purity of core: it depends only on its inputs. Its tsconfig (ES2026, no ambient types) keeps I/O from
 * compiling. This test forbids the impure parts of ES2026 itself, and globals that a `declare` could add.
 */
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { importsOf, lineAt, read } from './source.ts'
import { filesBelow, manifestOf, none, textOf } from './tree.ts'

/** Forbidden globals, each with its alternative. */
const AMBIENT: readonly (readonly [pattern: RegExp, instead: string])[] = [
  [/\bDate\b/, '`now` is passed in'],
  [/\bMath\s*\.\s*random\b/, 'a `Random` is passed in'],
  [/\bcrypto\s*\.\s*(?:subtle|getRandomValues|randomUUID)\b/, 'cryptography is passed in'],
  [/\b(?:performance|hrtime)\b/, '`now` is passed in'],
  [/\b(?:set|clear)(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/, 'a timer is an action'],
  [/\bPromise\b|\basync\b|\bawait\b/, 'what was done comes back as an event'],
  [/\b(?:WeakRef|FinalizationRegistry)\b/, 'nothing may depend on the garbage collector'],
  [/\b(?:SharedArrayBuffer|Atomics)\b/, 'nothing is shared'],
  [/\bIntl\b|\.\s*toLocale\w*\b|\.\s*localeCompare\b/, 'compare with < and >: locales differ by machine'],
  [/\bglobalThis\b|\beval\b|\bnew\s+Function\b/, 'what core needs is passed in'],
  [/\b(?:console|fetch|Buffer)\b|\bprocess\s*\./, 'I/O is an action; see bytes.ts'],
  [/\bimport\s*\.\s*meta\b|\brequire\s*\(/, 'core reads nothing']
]

/** ECMA-262 lets engines differ in the last bits of these, but placement must be identical everywhere. */
const INEXACT = /\bMath\s*\.\s*(?:a?(?:sin|cos|tan)h?|atan2|cbrt|expm?1?|hypot|log(?:10|1p|2)?|pow|sqrt)\b/

function findings(path: string, text: string): string[] {
  const source = read(text)
  const ambient = AMBIENT.flatMap(([pattern, instead]) =>
    [...source.code.matchAll(new RegExp(pattern, 'g'))].map(
      ({ 0: word, index }) => `${path}:${lineAt(source.code, index)} uses ${word}: ${instead}`
    )
  )
  const imports = importsOf(source)
    .filter(({ from }) => from?.startsWith('.') !== true)
    .map(
      ({ from, line }) => `${path}:${line} imports ${from ?? 'something computed'}: core has no dependencies`
    )
  return [...ambient, ...imports]
}

/** A file and its transitive imports. */
function closure(path: string, seen: Set<string>): string[] {
  if (seen.has(path)) return []
  seen.add(path)
  const imported = importsOf(read(textOf(path))).flatMap(({ from }) => (from?.startsWith('.') ? [from] : []))
  return [path, ...imported.flatMap((from) => closure(join(dirname(path), from).replaceAll('\\', '/'), seen))]
}

const core = suite('core')

core('the check finds each forbidden global and ignores comments and strings', () => {
  const bad = [
    'new Date()',
    'Math.random()',
    'setTimeout(f)',
    'async () => 1',
    'Promise.all([])',
    'console.log(1)'
  ]
  for (const code of [
    ...bad,
    "import 'node:fs'",
    'globalThis.x',
    'performance.now()',
    'new WeakRef(o)',
    // biome-ignore lint/suspicious/noTemplateCurlyInString: it is the source of a template
    '`${Date}`'
  ]) {
    assert.is(findings('x', code).length, 1, code)
  }
  assert.equal(
    findings('x', "// Date\n/* Promise */ const a = 'await Date' // console\nconst up = updated"),
    []
  )
})

core('uses no global clock, randomness, timer, promise or I/O', () => {
  const paths = filesBelow('packages/core/src', '.ts')
  assert.ok(paths.length > 5, 'core was not found')
  none(
    paths.flatMap((path) => findings(path, textOf(path))),
    'core must depend only on its inputs, or the simulator cannot reproduce it (ARCHITECTURE.md)'
  )
})

core('depends on no package', () => {
  none(Object.keys(manifestOf('packages/core').dependencies ?? {}), 'core is pure: remove these dependencies')
})

core('compiles with ES2026 and no types', () => {
  const base = JSON.parse(textOf('tsconfig.base.json')) as {
    compilerOptions: { types: string[]; lib: string[] }
  }
  const own = JSON.parse(textOf('packages/core/tsconfig.json')) as {
    compilerOptions: Record<string, unknown>
  }
  const { types, lib } = { ...base.compilerOptions, ...own.compilerOptions }
  assert.equal(
    { types, lib },
    { types: [], lib: ['ES2026'] },
    'with more, a timer or a socket would compile in core'
  )
})

core('placement uses only exact arithmetic', () => {
  const paths = closure('packages/core/src/placement/placement.ts', new Set())
  assert.ok(
    paths.includes('packages/core/src/base/random.ts') || paths.length > 5,
    'imports were not followed'
  )
  const found = paths.flatMap((path) => {
    const { code } = read(textOf(path))
    return [...code.matchAll(new RegExp(INEXACT, 'g'))].map(
      ({ 0: word, index }) => `${path}:${lineAt(code, index)} uses ${word}`
    )
  })
  none(found, 'engines may differ in the last bit of these, and then two nodes disagree on who holds a block')
})

core.run()
