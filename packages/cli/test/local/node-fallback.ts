/**
 * The choice of a Node for a machine whose own is too old.
 * `test/packaging/package.ts` covers the download.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newerNode, VERSION } from '../../src/local/node-fallback.ts'
import { inTempFolder } from '../support/run.ts'

const BINARY = `node_modules/node-linux-${process.arch}/bin/node`
/** As the loader exits when a library is missing. */
const LACKS_LIBRARY = 127

function writeScript(path: string, script: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 })
}

interface Machine {
  /** The cache's folder for Node. */
  folder: string
  /** Replaces npm with one that installs a working binary, and then runs this shell command. */
  setNpm(ending: string): void
  /** The arguments of each `npm install` so far. */
  installs(): string[]
}

function onMachine(use: (machine: Machine) => void) {
  return () =>
    inTempFolder(async (cache) => {
      if (process.platform !== 'linux') return console.log('SKIPPED: only Linux has the fallback')
      const log = join(cache, 'installs')
      const setNpm = (ending: string): void =>
        writeScript(
          join(cache, 'bin', 'npm'),
          `[ "$1" = install ] || exit 0
          echo "$*" >>'${log}'
          while [ "$1" != --prefix ]; do shift; done
          mkdir -p "$2/${dirname(BINARY)}"; echo '#!/bin/sh' >"$2/${BINARY}"; chmod +x "$2/${BINARY}"
          ${ending}`
        )
      setNpm('exit 0')
      const before = { ...process.env }
      Object.assign(process.env, { CAIRN_CACHE: cache, PATH: join(cache, 'bin') + delimiter + before.PATH })
      try {
        use({
          folder: join(cache, `node-${VERSION}`),
          setNpm,
          installs: () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [])
        })
      } finally {
        delete process.env.CAIRN_CACHE
        Object.assign(process.env, before)
      }
    })
}

const fallback = suite('fallback for an old Node')

fallback(
  'it is fetched once, and used only if it starts on this machine',
  onMachine(({ folder, installs }) => {
    assert.is(newerNode(), join(folder, BINARY))
    writeScript(join(folder, BINARY), `exit ${LACKS_LIBRARY}`)
    assert.is(newerNode(), undefined)
    assert.is(installs().length, 1)
    assert.match(installs()[0] ?? '', '--ignore-scripts')
  })
)

fallback(
  'the binary of an npm that was killed is not used',
  onMachine(({ folder, setNpm, installs }) => {
    setNpm('kill -9 $$')
    assert.is(newerNode(), undefined)
    setNpm('exit 0')
    assert.is(newerNode(), join(folder, BINARY))
    assert.is(installs().length, 2)
  })
)

fallback(
  'what an interrupted run left behind is replaced',
  onMachine(({ folder }) => {
    writeScript(join(folder, BINARY), 'exit 1')
    writeScript(join(folder, 'downloads', '99999999', BINARY), 'exit 1')
    assert.is(newerNode(), join(folder, BINARY))
    assert.equal(readdirSync(join(folder, 'downloads')), [])
  })
)

fallback(
  'nothing is fetched for 32-bit ARM, or for musl',
  onMachine(({ installs }) => {
    const { arch } = process
    const { getReport } = process.report
    try {
      Object.defineProperty(process, 'arch', { value: 'arm' })
      assert.is(newerNode(), undefined)
      Object.defineProperty(process, 'arch', { value: arch })
      process.report.getReport = () => ({ header: {} })
      assert.is(newerNode(), undefined)
      assert.equal(installs(), [])
    } finally {
      Object.defineProperty(process, 'arch', { value: arch })
      process.report.getReport = getReport
    }
  })
)

fallback.run()
