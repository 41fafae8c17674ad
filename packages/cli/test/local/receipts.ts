import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeReceipts } from '../../src/local/receipts.ts'
import { inTempFolder } from '../support/run.ts'

const receipts = suite('receipt file')
const one = { receipt: new Uint8Array([1]), items: new Uint8Array([2]) }

receipts('each put appends to the receipt file, and other files are refused', () =>
  inTempFolder(async (folder) => {
    const [file, photo] = [join(folder, 'receipts'), join(folder, 'sea.jpg')]
    for (const lines of [1, 2]) {
      const { add, close } = await writeReceipts(file)
      add(one as never)
      await close()
      assert.is((await readFile(file, 'utf8')).trimEnd().split('\n').length, lines)
    }
    await writeFile(photo, 'the sea')
    await writeReceipts(photo).then(
      () => assert.unreachable(),
      ({ code }) => assert.is(code, 'FILE_EXISTS')
    )
    assert.is(await readFile(photo, 'utf8'), 'the sea')
  })
)

receipts.run()
