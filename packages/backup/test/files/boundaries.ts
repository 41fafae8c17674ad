import { existsSync, statSync } from 'node:fs'
import { walkPath } from '@cairn/blocks/fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { selectFiles } from '../../src/files/file-selection.ts'
import { settingsOfArgs, settingsText } from '../../src/policy/settings.ts'

test('a mount point of another file system is stored as an empty folder', async () => {
  if (!existsSync('/proc/self') || statSync('/proc').dev === statSync('/').dev)
    return console.log('SKIPPED: /proc is not mounted')
  const options = { oneFileSystem: true, exclude: ['/*', '!/proc'] }
  const paths: string[] = []
  for await (const { path } of walkPath('/', selectFiles(options, { home: 'absent' }).how))
    paths.push(path.join('/'))
  assert.equal(paths, ['', 'proc'])
})

test("a schedule's arguments carry the switches", () => {
  const args = ['--no-preserve', '--one-file-system', '--exclude-caches', '--ignore-inode']
  assert.is(settingsText(settingsOfArgs([...args, '--no-hard-links'])), args.join(' '))
})

test.run()
