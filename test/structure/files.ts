// beside others
/** Conventions for all files: header comments, descriptive names, no machine-specific paths. */
import { basename, dirname } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { filesBelowTests, importsUvu } from '../../scripts/test/find.ts'
import { importsOf, lineAt, read } from './source.ts'
import { filesBelow, MODULES, none, ROOT, textOf } from './tree.ts'

/** Modules without tests of their own, and where they are tested instead. */
const UNTESTED: Record<string, string> = {
  'packages/node/test/api/': 'contains only types',
  'packages/backup/test/api/': 'contains types, and one function that all other modules use',
  'packages/backup/test/states/': 'needs nodes: see packages/cli/test',
  'packages/backup/test/inspect/': 'needs nodes: see packages/cli/test',
  'packages/backup/test/upload/': 'needs nodes: see packages/cli/test',
  'packages/backup/test/restore/': 'needs nodes: see packages/cli/test',
  'packages/backup/test/schedules/': 'needs the CLI: see test/backup',
  'packages/backup/test/migrations/': 'needs nodes: see packages/cli/test/trees',
  'packages/cli/test/migrations/': 'needs nodes: see packages/cli/test/local and test/names/siblings.ts',
  'packages/gateway/test/migrations/': 'see packages/gateway/test/routes/signed-links.ts',
  'packages/client/test/migrations/': 'see packages/cli/test/old-node.ts',
  'packages/client/test/nodes/': 'needs nodes: see test/client',
  'packages/client/test/names/': 'needs nodes: see test/client and test/names',
  'packages/page/test/state/': 'needs a browser: see test/web',
  'packages/page/test/writes/': 'needs a browser: see test/web',
  'packages/page/test/controls/': 'needs a browser: see test/web',
  'packages/page/test/backups/': 'needs a browser: see test/web',
  'packages/page/test/browser/': 'needs a browser: see test/web',
  'packages/page/test/first-start/': 'needs a browser: see test/web',
  'packages/page/test/network/': 'needs a browser: see test/web',
  'packages/page/test/names/': 'needs a browser: see test/web',
  'packages/page/test/sections/': 'needs a browser: see test/web',
  'packages/cli/test/commands/': 'is tested by packages/cli/test/program and test/cluster'
}

const LINE_CHARS_MAX = 110
/** Words that do not say what a thing does. */
const EMPTY_WORDS = /Manager|Service|Handler|Util|Helper/
const EMPTY_FILE = /(?:^|[-/.])(?:manager|service|handler|util|helper)s?(?=[-/.]|$)/i
/** Machine-specific home and work directories, and package registry hosts. */
const TRACES = [
  /(?:^|[\s"'`(=:])\/(?:work|home|root|Users|tmp\/brief)\/[\w.-]+/,
  /https?:\/\/[\w.-]*(?:registry|npmjs|artifactory|nexus|verdaccio|pypi)[\w.-]*/i,
  /\b_authToken\b/
]
const TEXT = /\.(?:tsx?|mjs|js|json|md|yaml|yml|html|css|sh|txt)$|^(?:\.ci\/run|LICENSE-\w+|\.gitignore)$/

function code(): string[] {
  return ['packages', 'scripts', 'test'].flatMap((directory) =>
    filesBelow(directory).filter((path) => /\.(?:tsx?|mjs)$/.test(path))
  )
}

function sources(): string[] {
  return filesBelow('packages', '.ts').filter((path) => /^packages\/\w+\/src\//.test(path))
}

function tests(): string[] {
  return filesBelowTests(ROOT).filter((path) => importsUvu(textOf(path)))
}

/** `path:line` of each match in the code, ignoring comments and strings. */
function matches(path: string, pattern: RegExp): string[] {
  const { code } = read(textOf(path))
  return [...code.matchAll(new RegExp(pattern, 'g'))].map(
    ({ 0: found, index }) => `${path}:${lineAt(code, index)} ${found.trim()}`
  )
}

function linesMatching(path: string, pattern: RegExp): string[] {
  return textOf(path)
    .split('\n')
    .flatMap((line, index) =>
      pattern.test(line) ? [`${path}:${index + 1} ${pattern.exec(line)?.[0].trim()}`] : []
    )
}

/** The suites of a test file that never call `.run()`, or that use a hook. */
function suiteFaults(path: string, text: string): string[] {
  const source = read(text).code
  const names = [...source.matchAll(/\bconst (\w+) = suite\b/g)].map(([, name]) => name as string)
  if (/^import\s*\{[^}]*\btest\b/m.test(source)) names.push('test')
  const idle = names.filter((name) => !new RegExp(`\\b${name}\\s*\\.\\s*run\\(\\)`).test(source))
  const hooked = names.filter((name) => new RegExp(`\\b${name}\\s*\\.\\s*(?:before|after)\\b`).test(source))
  return [
    ...(/\.\s*run\(\)/.test(source) ? [] : [`${path} never calls .run()`]),
    ...idle.map((name) => `${path}: ${name}.run() is missing`),
    ...hooked.map((name) => `${path}: ${name} has a hook, whose errors uvu swallows: set up in the test`)
  ]
}

const RUNNER = 'scripts/test/run.ts'

const files = suite('files')

files('every test file runs all of its suites, without hooks', () => {
  assert.is(suiteFaults('x', "const a = suite('a')\nconst b = suite('b')\na.run()").length, 1)
  assert.is(suiteFaults('x', "const a = suite('a')\n// a.run()").length, 2)
  assert.is(suiteFaults('x', "const a = suite('a')\na.before(() => {})\na.run()").length, 1)
  none(
    tests().flatMap((path) => suiteFaults(path, textOf(path))),
    'uvu would still exit with 0: end the file with NAME.run() for each suite'
  )
})

files('every file among the tests is a test, or is imported by one', () => {
  const all = filesBelowTests(ROOT)
  const imported = new Set(
    all.flatMap((path) =>
      importsOf(read(textOf(path)))
        .filter(({ from }) => from?.startsWith('.'))
        .map(({ from }) => new URL(from as string, `file:///${path}`).pathname.slice(1))
    )
  )
  const runsAlone = tests()
  const idle = all.filter((path) => !runsAlone.includes(path) && !imported.has(path) && !isStarted(path, all))
  none(idle, "never runs: a test imports 'uvu' itself; a program that a test starts is named in that test")
})

files('every file below test/ is in the folder of its subject', () => {
  const loose = filesBelow('test').filter((path) => dirname(path) === 'test')
  none(loose, 'CONTRIBUTING.md lists the folders')
})

/** Whether the file is a program that a test or the runner starts by name. */
function isStarted(path: string, all: readonly string[]): boolean {
  return [...all, RUNNER].some((other) => other !== path && textOf(other).includes(basename(path)))
}

files('every module has tests', () => {
  const found = Object.entries(MODULES).flatMap(([name, modules]) =>
    modules
      .map((module) => `packages/${name}/test/${module}/`)
      .filter((module) => !tests().some((path) => path.startsWith(module)) && UNTESTED[module] === undefined)
  )
  none(found, 'this module has no tests: test it through its entry point')
})

files('no object literal is spread into another', () => {
  const found = code().flatMap((path) => matches(path, /\.\.\.\{/))
  none(found, 'it only saves lines, and hides misspelled fields from the compiler: list the fields directly')
})

files('no test uses .only or .skip', () => {
  const found = tests().flatMap((path) => matches(path, /\.\s*(?:only|skip)\s*\(/))
  none(found, 'run all: a test that cannot run here prints `SKIPPED: why` and returns')
})

files('names say what a thing does', () => {
  const named =
    /\bexport\s+(?:(?:declare|abstract|async)\s+)*(?:function\*?|class|const|let|interface|type)\s+\w+/
  const exported = code().flatMap((path) => matches(path, named).filter((found) => EMPTY_WORDS.test(found)))
  const paths = code().filter((path) => EMPTY_FILE.test(path))
  none(
    [...exported, ...paths],
    'Manager, Service, Handler, Util and Helper say nothing: use the standard term'
  )
})

/** Built-in classes, of which each realm has its own copy. */
const BUILT_IN =
  /\binstanceof\s+(?:(?:Range|Syntax|Type|Aggregate)?Error|\w*Array|\w*Buffer|DataView|Blob|File|Date)\b/

files('`instanceof` is not used on built-in classes', () => {
  const found = sources()
    .filter((path) => !/^packages\/(?:simulator|core\/src\/base)\//.test(path))
    .flatMap((path) => matches(path, BUILT_IN))
  none(
    found,
    'it fails in Jest, iframes and jsdom: use isError(value, name) or bytesIn(value) of @cairn/core'
  )
})

files('nothing is exported by default', () => {
  const found = code().flatMap((path) => matches(path, /\bexport\s+default\b|\bas\s+default\b/))
  none(found, 'every importer can give a default export a different name: use a named export')
})

files('every source file starts with a header comment', () => {
  const found = [...sources(), ...filesBelow('scripts', '.ts'), ...filesBelow('scripts', '.mjs')].filter(
    (path) => {
      const text = textOf(path).replace(/^#!.*\n/, '')
      return basename(path) !== 'index.ts' && !/^(?:\/\*\*|\/\/)/.test(text)
    }
  )
  none(found, 'start the file with two to six lines that name its purpose, algorithm and invariant')
})

const LATE_IMPORT = [
  /^(?:export )?(?:const|let|function|async|interface|type|class) [\s\S]*?^import /m,
  /^(?:import|\}) .*\n\/\*[\s\S]*?\*\/\nimport /m
]

files('imports come first, and no comment stands between them', () => {
  assert.ok(LATE_IMPORT[0]?.test("const a = 1\nimport { b } from './b.ts'\n"))
  assert.ok(LATE_IMPORT[1]?.test("import { a } from './a.ts'\n/** Of c. */\nimport { b } from './b.ts'\n"))
  none(
    sources().filter((path) => LATE_IMPORT.some((pattern) => pattern.test(textOf(path)))),
    'put all imports at the top, and each comment next to the code it describes'
  )
})

files(`no line is longer than ${LINE_CHARS_MAX} characters`, () => {
  const long = new RegExp(`^.{${LINE_CHARS_MAX + 1},}$`, 'u')
  const found = code().flatMap((path) => linesMatching(path, long))
  none(
    found.map((line) => line.split(' ')[0] as string),
    'break the line, so that two files fit side by side'
  )
})

files('no file contains machine-specific paths or registry hosts', () => {
  assert.ok(TRACES[0]?.test(`const a = '${['', 'home', 'ann', 'cairn'].join('/')}'`))
  assert.ok(TRACES[1]?.test(`https://${['registry', 'example', 'org'].join('.')}/x`))
  const found = filesBelow('')
    .filter((path) => TEXT.test(path) && dirname(path) !== 'node_modules')
    .flatMap((path) => TRACES.flatMap((pattern) => linesMatching(path, pattern)))
  none(found, 'use os.tmpdir() in tests, and ~ or an example name in documents')
})

files.run()
