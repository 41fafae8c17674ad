import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectedOf } from '../../src/session/expected-digests.ts'
import { inTempFolder } from '../support/run.ts'

const expected = suite('--expect')
const HEX = '2c8b08da5ce60398e1f19af0e5dccc744df274b826abe585eaba68c525434806'

expected('a pasted digest is accepted with any file name', async () => {
  const pastes = [
    HEX,
    ` SHA-256:${HEX.toUpperCase()}\n`,
    `${HEX}  download.iso`,
    `${HEX} *./old name.iso`,
    `SHA2-256(download.iso)= ${HEX}`,
    `SHA256 hash of download.iso:\r\n${HEX}\r\nCertUtil: -hashfile command completed successfully.`
  ]
  for (const paste of pastes) assert.is(await expectedOf(paste, 'a.iso'), `sha256:${HEX}`, paste)
})

expected('several lines are a checksum list, and other text is refused', async () => {
  const sums = `${HEX}  a\n${HEX}  b`
  assert.equal(await expectedOf(sums, 'some/photos'), { sums, name: 'photos' })
  for (const text of ['', 'photo', HEX.slice(1)])
    await expectedOf(text, 'a').then(
      () => assert.unreachable(),
      ({ code }) => assert.is(code, 'BAD_REQUEST')
    )
})

expected('@FILE reads a checksum file, and a missing @ gets a hint', () =>
  inTempFolder(async (folder) => {
    const file = join(folder, 'photos', 'SUMS')
    await mkdir(join(folder, 'photos'))
    await writeFile(file, `${HEX}  a`)
    const found = await expectedOf(`@${file}`, join(folder, 'photos'))
    assert.equal(found, { sums: `${HEX}  a`, name: 'photos', except: 'SUMS' })
    await expectedOf(file, 'a').then(
      () => assert.unreachable(),
      ({ shellHint }) => assert.match(shellHint, `--expect @${file}`)
    )
  })
)

expected.run()
