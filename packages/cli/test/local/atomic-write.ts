import { execFileSync } from 'node:child_process'
import { lstat, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeAtomically } from '../../src/local/atomic-write.ts'
import { inTempFolder } from '../support/run.ts'

const writing = suite('atomic write')

async function* pieces(...texts: (string | Error)[]) {
  for (const text of texts) {
    if (text instanceof Error) throw text
    yield Buffer.from(text)
  }
}
const nobody = () => {}

writing('a symlink is kept and its target replaced atomically', () =>
  inTempFolder(async (folder) => {
    if (process.platform === 'win32') return console.log('SKIPPED: a symlink needs a privilege on Windows')
    const [file, link] = [join(folder, 'a.car'), join(folder, 'latest.car')]
    await writeFile(file, 'before')
    await symlink('a.car', link)
    await writeAtomically(link, pieces('half', new Error('gone')), nobody).then(
      () => assert.unreachable(),
      (error) => assert.is(error.message, 'gone')
    )
    assert.is(await readFile(file, 'utf8'), 'before')
    assert.is(await writeAtomically(link, pieces('af', 'ter'), nobody), 5)
    assert.is(await readFile(file, 'utf8'), 'after')
    assert.ok((await lstat(link)).isSymbolicLink())
    assert.equal(await readdir(folder), ['a.car', 'latest.car'])
  })
)

writing('a pipe is written to, not replaced', () =>
  inTempFolder(async (folder) => {
    if (process.platform === 'win32') return console.log('SKIPPED: Windows has no pipes with a path')
    const pipe = join(folder, 'pipe')
    execFileSync('mkfifo', [pipe])
    const read = readFile(pipe, 'utf8')
    await writeAtomically(pipe, pieces('all'), nobody)
    assert.ok((await lstat(pipe)).isFIFO())
    assert.is(await read, 'all')
  })
)

writing('a directory is not replaced', () =>
  inTempFolder(async (folder) => {
    await mkdir(join(folder, 'photos'))
    const write = writeAtomically(join(folder, 'photos'), pieces('x'), nobody)
    await write.then(
      () => assert.unreachable(),
      ({ code }) => assert.is(code, 'FILE_EXISTS')
    )
    assert.equal(await readdir(folder), ['photos'])
  })
)

writing.run()
