import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { explain } from '../../src/text/backup-failures.ts'
import { exclusionOf, mergedLines, progressText, suggestedName } from '../../src/text/backups.ts'
import { hashOfRestore, parseRoute } from '../../src/text/route.ts'
import { moment, momentsOf } from '../../src/text/times.ts'

test('progress names a time only while it has a total and a rate', () => {
  const progress = { doneBytes: 100e9, totalBytes: 500e9, bytesPerSecond: 1.25e6 }
  assert.is(progressText(progress), '100 GB of 500 GB · 1.3 MB/s · about 4 days left')
  assert.match(progressText(progress, true), 'up to 4 days left')
  assert.is(progressText({ ...progress, doneBytes: 16, bytesPerSecond: 37 }), '16 B of 500 GB')
  assert.is(progressText({ ...progress, bytesPerSecond: 0 }), '100 GB of 500 GB')
  assert.is(progressText({ ...progress, totalBytes: undefined }), '100 GB · 1.3 MB/s')
})

test('an excluded folder matches nothing else', () => {
  assert.is(exclusionOf('/data/a/*[1]', ['/data/a']), '/data/a/\\*\\[1]/')
  assert.is(exclusionOf('/data/a/tmp', ['/data/a', '/srv']), '/data/a/tmp/')
  assert.is(exclusionOf('C:\\Data\\a\\tmp', ['C:\\Data\\a']), 'C:/Data/a/tmp/')
  for (const outside of ['/data/a', '/data/ab/x']) assert.is(exclusionOf(outside, ['/data/a']), undefined)
})

test("a change of folders keeps the user's edits and the order of the patterns", () => {
  const [before, after] = [
    ['/a/x', '*.log', '!keep.log', '*.iso'],
    ['/b/x', '*.log', '!keep.log', '*.iso']
  ]
  const edited = ['/a/x', '*.log', '!keep.log', '*.tmp']
  assert.equal(mergedLines(edited, before, after), ['/b/x', '*.log', '!keep.log', '*.tmp'])
})

test('every failure has a next step', () => {
  assert.equal(explain('run', 'backup NOT saved: /a contains no files'), {
    text: 'The last run failed: /a contains no files. Connect its disk, or remove the folder under Edit.',
    remedy: 'edit'
  })
  assert.is(explain('restore', '/a/b: a symlink is in the way').remedy, 'other-folder')
  assert.is(
    explain('sample', '/a differs from its backup, but has the same size and time').remedy,
    'read-all'
  )
  for (const kind of ['run', 'sample', 'restore'] as const)
    assert.match(explain(kind, 'odd').text, /failed: odd\. \w/)
})

test('the address of a place in a backup keeps any name', () => {
  const place = { name: 'a/b #1', state: 'a/b #1@2026-01-31T120000', path: ['50%', '?'] }
  assert.equal(parseRoute(hashOfRestore(place)), { at: 'restore', ...place })
})

test('a new backup is offered a name that no other has', () => {
  assert.is(suggestedName('/data/Documents', ['Photos']), 'Documents')
  assert.is(suggestedName('/data/Documents', ['Documents', 'Documents 2']), 'Documents 3')
})

test('only the states of one minute show their seconds', () => {
  const times = [65_000, 5_000, 65_000, 40_000]
  const dateOf = momentsOf(times.map((atMs) => ({ atMs })))
  assert.equal(times.map(dateOf), [moment(65_000), `${moment(0)}:05`, moment(65_000), `${moment(0)}:40`])
})

test.run()
