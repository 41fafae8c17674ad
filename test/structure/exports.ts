// beside others
/** The public entry points export what a release exported, and only those new names that are listed here. */
import { suite } from 'uvu'
import { ENTRY_POINTS, exportsOf, namedImportsOf } from './entry-points.ts'
import { read } from './source.ts'
import { filesBelow, none, textOf } from './tree.ts'

/** The public names that the next release adds, and must then support. Empty it after each release. */
const UNRELEASED: Readonly<Record<string, readonly string[]>> = {
  '@cairn/backup': [
    'BackupEvent',
    'BackupHost',
    'BackupOptions',
    'BackupResult',
    'Backups',
    'BackupSummary',
    'createBackups',
    'RestoreOptions',
    'RestoreResult',
    'RetentionRules',
    'StateInfo'
  ],
  '@cairn/blocks': ['AbsentNode', 'WebsiteSetting'],
  '@cairn/blocks/api': ['AbsentNode'],
  '@cairn/client': ['AbsentNode'],
  '@cairn/node': ['AbsentNode', 'UptimeReport'],
  '@cairn/node/api': ['AbsentNode', 'UptimeReport']
}

function label(entryPoint: string, name: string): string {
  return `${entryPoint}: ${name}`
}

function promised(): Set<string> {
  const released = filesBelow('test/fixtures/released', '-exports.ts')
    .flatMap((path) => namedImportsOf(read(textOf(path))))
    .flatMap(({ from, bindings = [] }) => bindings.map(({ name }) => label(from, name)))
  const added = Object.entries(UNRELEASED).flatMap(([from, names]) => names.map((name) => label(from, name)))
  return new Set([...released, ...added])
}

function exported(): Set<string> {
  const entryPoints = [...ENTRY_POINTS].filter(([entryPoint]) => !entryPoint.includes('/internal'))
  return new Set(
    entryPoints.flatMap(([from, path]) => [...exportsOf(path).keys()].map((name) => label(from, name)))
  )
}

function missingFrom(set: ReadonlySet<string>, names: Iterable<string>): string[] {
  return [...names].filter((name) => !set.has(name))
}

const surface = suite('public exports')

surface('no public entry point grows unnoticed', () => {
  none(
    missingFrom(promised(), exported()),
    'a public name can never be removed: export it from src/internal.ts (@cairn/NAME/internal), ' +
      'or add it to UNRELEASED in test/structure/exports.ts if it is for users'
  )
})

surface('every promised name is exported', () => {
  none(missingFrom(exported(), promised()), 'programs may import these: export them again')
})

surface.run()
