/**
 * Takes the pictures of the guide for friends, from the test that plays that guide. It needs Chromium.
 *
 * Run: node scripts/bootstrap.mjs scripts/friends-pictures.ts
 */
import { execFileSync } from 'node:child_process'
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { currentBundle, ensureBundle } from './cli-bundle.mjs'

const PICTURES = {
  'friends-first-start.png': 'desktop-light-first-start.png',
  'friends-join.png': 'desktop-light-join.png',
  'friends-backup.png': 'desktop-light-first-backup.png',
  'friends-asleep.png': 'desktop-light-friend-asleep.png',
  'friends-restored.png': 'desktop-light-restored.png'
}

ensureBundle(process.execPath, process.execArgv)
const folder = await mkdtemp(join(tmpdir(), 'cairn-pictures-'))
try {
  const env = { ...process.env, CAIRN_SCREENSHOTS: folder, TEST_BUNDLE: currentBundle() }
  execFileSync(process.execPath, [...process.execArgv, 'test/web/friends.ts'], { env, stdio: 'inherit' })
  for (const [name, screenshot] of Object.entries(PICTURES))
    await copyFile(join(folder, screenshot), join('docs/images', name))
} finally {
  await rm(folder, { recursive: true })
}
