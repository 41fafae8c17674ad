// beside others
/** Manifests, lockfile and workspace: exact versions, no install scripts, no known vulnerabilities. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { pinnedVersion } from '../../scripts/runtimes.mjs'
import { filesBelow, manifestOf, none, PACKAGES, textOf } from './tree.ts'

/** Packages with an install script, and whether it may run. Review a script before adding it here. */
const BUILDS = { 'classic-level': false, esbuild: false }

interface Floor {
  /** The first fixed version; absent if there is no fix. */
  least?: string
  flaw: string
}

/** Whether version `a` is lower than `b`. A prerelease is lower than its release. */
function isBelow(a: string, b: string): boolean {
  const parts = (version: string) => version.split(/[-+]/)[0]?.split('.').map(Number) ?? []
  const [left, right] = [parts(a), parts(b)]
  for (let i = 0; i < 3; i++) {
    if (left[i] !== right[i]) return (left[i] ?? 0) < (right[i] ?? 0)
  }
  return a.includes('-') && !b.includes('-')
}

/** Every `name@version` of the lockfile's `packages:`. */
function locked(lockfile: string): { name: string; version: string }[] {
  const workspace = lockfile.split('\n---\n').at(-1) as string // an earlier document pins pnpm itself
  const section = /^packages:\n([\s\S]*?)^\S/m.exec(workspace)?.[1] ?? ''
  return [...section.matchAll(/^ {2}'?((?:@[^/\s]+\/)?[^@\s]+)@([^:'(\s]+)'?:$/gm)].map(
    ([, name, version]) => ({ name: name as string, version: version as string })
  )
}

function flawed(lockfile: string, floors: Record<string, Floor>): string[] {
  return locked(lockfile).flatMap(({ name, version }) => {
    const floor = floors[name]
    if (floor === undefined || (floor.least !== undefined && !isBelow(version, floor.least))) return []
    return [`${name} ${version}: ${floor.flaw}; least: ${floor.least ?? 'none, do without it'}`]
  })
}

const packages = suite('packages')

packages('every package in the tree is one of the ten', () => {
  const found = filesBelow('packages', 'package.json').map((path) => path.split('/')[1] as string)
  assert.equal(found.sort(), [...PACKAGES].sort(), 'ARROWS in tree.ts names ten packages')
})

packages('versions are exact', () => {
  const manifests = filesBelow('', 'package.json')
  assert.ok(manifests.length >= PACKAGES.length + 1)
  const found = manifests.flatMap((path) => {
    const { dependencies, devDependencies, optionalDependencies } = manifestOf(
      path.slice(0, -'package.json'.length)
    )
    return Object.entries({ ...dependencies, ...devDependencies, ...optionalDependencies })
      .filter(([, version]) => version !== 'workspace:*' && !/^\d+\.\d+\.\d+(?:-[\w.]+)?$/.test(version))
      .map(([name, version]) => `${path}: ${name} ${version}`)
  })
  none(found, 'a range can resolve to untested code: pin the version that was tested')
})

packages('the root manifest, which git URLs install, has the same versions as the packages', () => {
  const { dependencies = {}, optionalDependencies = {}, version } = manifestOf('')
  const own = PACKAGES.map((name) => manifestOf(`packages/${name}`))
  for (const [name, wanted] of Object.entries({ ...dependencies, ...optionalDependencies })) {
    const others = own.flatMap(
      (options) => ({ ...options.dependencies, ...options.devDependencies })[name] ?? []
    )
    assert.equal([...new Set(others)], [wanted], `${name} in package.json`)
  }
  assert.equal([...new Set(own.map((options) => options.version))], [version], 'version in package.json')
})

packages('dependencies of scripts and tests are hoisted to the root', () => {
  const workspace = textOf('pnpm-workspace.yaml')
  const { devDependencies = {} } = manifestOf('scripts')
  const missing = Object.keys(devDependencies).filter(
    (name) => !name.startsWith('@cairn/') && !workspace.includes(`\n  - "${name}"\n`)
  )
  none(missing, 'name it under publicHoistPattern in pnpm-workspace.yaml')
})

packages('everything requires the same Node, of the pinned major version', () => {
  const version = pinnedVersion('linux-x64')
  const [, oldest = ''] = /"node": ">=([\d.]+)"/.exec(textOf('package.json')) ?? []
  assert.is(oldest.split('.')[0], version.split('.')[0])
  assert.match(textOf('packages/cli/src/local/node-fallback.ts'), `VERSION = '${version}'`)
  for (const path of ['packages/cli/src/local/node-version.ts', 'scripts/bootstrap.mjs'])
    assert.match(textOf(path), `NODE_MIN = [${oldest.replace('.', ', ')}]`)
  for (const name of PACKAGES) assert.match(textOf(`packages/${name}/package.json`), `"node": ">=${oldest}"`)
  assert.match(textOf('docs/start/install.md'), `needs Node ${oldest} or newer`)
})

packages('no package compiles or fetches anything when it is installed', () => {
  const workspace = textOf('pnpm-workspace.yaml')
  const section = /^allowBuilds:[^\n]*\n((?: {2}[^\n]*\n)*)/m.exec(workspace)?.[1] ?? ''
  const builds = Object.fromEntries(
    [...section.matchAll(/^ {2}'?([^\s:']+)'?: (true|false)/gm)].map(([, name, may]) => [
      name,
      may === 'true'
    ])
  )
  assert.equal(
    builds,
    BUILDS,
    'an install script runs with full privileges: review it, then list it in both places'
  )
})

packages('a version below its minimum is detected', () => {
  const lockfile =
    "x: 1\npackages:\n\n  '@a/b@1.9.0':\n    r: {}\n\n  c@2.0.0-rc.1:\n    r: {}\n\n" +
    '  d@3.10.0:\n    r: {}\nsnapshots:\n'
  const names = (floors: Record<string, Floor>) => flawed(lockfile, floors).length
  assert.is(
    names({ '@a/b': { least: '1.10.0', flaw: '' }, c: { least: '2.0.0', flaw: '' }, d: { flaw: '' } }),
    3
  )
  assert.is(
    names({ '@a/b': { least: '1.9.0', flaw: '' }, d: { least: '3.9.9', flaw: '' }, e: { flaw: '' } }),
    0
  )
})

packages('no locked version has a known vulnerability', () => {
  const lockfile = textOf('pnpm-lock.yaml')
  assert.ok(locked(lockfile).length > 100, 'the lockfile could not be read')
  const floors = JSON.parse(textOf('scripts/floors.json')) as Record<string, Floor>
  none(
    flawed(lockfile, floors),
    'see scripts/floors.json: upgrade the package, or the one that depends on it'
  )
})

packages.run()
