/**
 * The actions of a user. Each begins on what its tab shows, lets `meanwhile` happen, and then takes effect.
 * The page must ask what the model asks, and refuse what the model refuses.
 */
import type { Client } from '@cairn/client'
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { button, choose, dialog, finish, pickFile, saved } from '../../support/web-ui.ts'
import * as model from './model.ts'
import { contentsOf, storedFiles } from './stored.ts'
import {
  type Asked,
  answerAll,
  pick,
  pickFolder,
  reloadWhileWorking,
  show,
  stallCommit,
  takeError
} from './tab.ts'

export interface World {
  client: Client
  owner: string
  files: model.Files
  /** The live share links, and the paths that they follow. */
  links: { url: string; path: string }[]
  revoked: string[]
  /** The size of the latest upload. */
  size: number
  chance(probability: number): boolean
  oneOf<T>(all: readonly T[]): T
  log(line: string): void
}

/** @param path what the waiting action is about */
type Meanwhile = (path: string) => Promise<void>

/** @param near a path that the action should touch, if it can */
export type Action = (world: World, page: Page, meanwhile: Meanwhile, near?: string) => Promise<void>

/** Files and folders share so few names that they keep colliding. */
const NAMES = ['a', 'b', 'c']
const DEPTH_MAX = 3

function pickPath(world: World, near: string | undefined): string | undefined {
  const paths = model.pathsOf(world.files)
  const related = paths.filter((path) => near && (model.isWithin(path, near) || model.isWithin(near, path)))
  return paths.length === 0 ? undefined : world.oneOf(related.length > 0 ? related : paths)
}

function pickNew(world: World, near: string | undefined): { folder: string; name: string } {
  const folders = ['', ...model.foldersOf(world.files).filter((path) => path.split('/').length < DEPTH_MAX)]
  if (near && folders.includes(model.parentOf(near)))
    return { folder: model.parentOf(near), name: model.nameOf(near) }
  return { folder: world.oneOf(folders), name: world.oneOf(NAMES) }
}

const open = (world: World, page: Page, folder: string) => show(page, world.owner, world.files, folder)

/** A tab can show the right rows while it lags behind what is inside them, or behind the trash. */
async function openLatest(world: World, page: Page, folder: string): Promise<void> {
  await page.reload()
  await open(world, page, folder)
}

/**
 * Runs a step of the model, gives the page the same answers, and compares the two.
 * @param about the item's path. A tab's list may lag behind a folder at the top level, and then asks too
 */
async function compare<T>(world: World, page: Page, about: string, step: (ask: model.Ask) => T): Promise<T> {
  const mayLag = !about.includes('/') && model.isFolder(world.files, about)
  const answers: [Asked, boolean][] = []
  const verdict = step((question) => {
    answers.push([question, world.chance(0.8)])
    return answers.at(-1)?.[1] === true
  })
  world.log(`  ${answers.map((answer) => answer.join(': ')).join(', ')} → ${JSON.stringify(verdict)}`)
  const isWaiting = await answerAll(page, (question) => {
    if (question === 'changed' && mayLag && answers[0]?.[0] !== question) return true
    const [expected, answer = false] = answers.shift() ?? []
    assert.is(question, expected, 'the question')
    return answer
  })
  const error = isWaiting ? undefined : await takeError(page)
  assert.is(error !== undefined, verdict === 'refused', `the error: ${error}`)
  assert.equal(answers, [], 'questions that were not asked')
  return verdict
}

const submit = (page: Page) => page.locator('dialog[open] [type=submit]').click()
const typeName = (page: Page, name: string) => page.getByLabel('Name', { exact: true }).fill(name)

/** An undo may leave other markers of folders than before. */
async function maybeUndo(world: World, page: Page, before: model.Files): Promise<boolean> {
  if (!world.chance(0.25) || (await button(page, 'Undo').count()) === 0) return false
  world.log('  undo')
  await button(page, 'Undo').click()
  await answerAll(page, () => true)
  assert.is(await takeError(page), undefined)
  world.files = await storedFiles(world.client)
  assert.equal(model.pathsOf(world.files), model.pathsOf(before))
  for (const [path, size] of before) if (size > 0) assert.is(world.files.get(path), size, path)
  return true
}

/** Returns false if a reload has ended the upload. */
async function whileStalled(
  world: World,
  page: Page,
  resume: Awaited<ReturnType<typeof stallCommit>>,
  meanwhile: () => Promise<void>
): Promise<boolean> {
  await meanwhile()
  const reloads = world.chance(0.25)
  const leaves = reloads && world.chance(0.5)
  if (reloads) {
    world.log(`  reload, and ${leaves ? 'leave' : 'stay'}`)
    await reloadWhileWorking(page, leaves)
  }
  await resume(leaves ? 'abort' : 'continue')
  return !leaves
}

const upload: Action = async (world, page, meanwhile, near) => {
  const { folder, name } = pickNew(world, near)
  const picked = world.chance(0.35) ? `${name}/${world.oneOf(NAMES)}` : name
  const [path, size, isAtTop] = [model.join(folder, picked), ++world.size, folder === '']
  world.log(`upload ${picked} of ${size} B into "${folder}"`)
  await open(world, page, folder)
  const resume = await stallCommit(page)
  const cleanUp = await pick(page, picked, size)
  try {
    const plan = await compare(world, page, '', (ask) => model.planUpload(world.files, path, isAtTop, ask))
    if (typeof plan === 'string') return await resume('continue')
    if (
      !(await whileStalled(world, page, resume, () =>
        meanwhile(isAtTop ? model.topOf(plan.path) : plan.path)
      ))
    )
      return
    await compare(world, page, '', (ask) => {
      const { files } = world
      const last = model.canCommit(files, plan, isAtTop)
        ? plan
        : model.planUpload(files, isAtTop ? path : plan.path, isAtTop, ask)
      if (typeof last !== 'string') model.store(files, last.path, size)
      return last
    })
  } finally {
    await cleanUp()
  }
}

const replace: Action = async (world, page, meanwhile, near) => {
  const names = [...world.files.keys()].filter((path) => !path.includes('/'))
  if (names.length === 0) return
  const [name, size] = [near && names.includes(near) ? near : world.oneOf(names), ++world.size]
  const seen = model.see(world.files, name)
  world.log(`replace ${name} by ${size} B`)
  await open(world, page, '')
  await page.getByRole('link', { name, exact: true }).click()
  await button(page, 'Download').first().waitFor()
  const resume = await stallCommit(page)
  await pickFile(page, () => choose(page, 'Replace contents'), 'other', 'x'.repeat(size))
  if (!(await compare(world, page, name, (ask) => ask('replace')))) return await resume('continue')
  if (!(await whileStalled(world, page, resume, () => meanwhile(name)))) return
  await compare(world, page, name, (ask) => {
    const verdict = model.remove(world.files, seen, ask)
    if (verdict === 'done') model.store(world.files, name, size)
    return verdict
  })
}

const createFolder: Action = async (world, page, meanwhile, near) => {
  const { folder, name } = pickNew(world, near)
  const path = model.join(folder, name)
  world.log(`create the folder ${path}`)
  await open(world, page, folder)
  await choose(page, 'New folder')
  await typeName(page, name)
  await meanwhile(path)
  await submit(page)
  await compare(world, page, '', () => model.createFolder(world.files, path))
}

const remove: Action = async (world, page, meanwhile, near) => {
  const path = pickPath(world, near)
  if (path === undefined) return
  const seen = model.see(world.files, path)
  world.log(`remove ${path}`)
  await open(world, page, model.parentOf(path))
  await choose(page, path.includes('/') ? 'Delete' : 'Remove', model.nameOf(path))
  await meanwhile(path)
  const own = world.links.filter((link) => model.isWithin(link.path, path))
  await page.waitForFunction(
    (count) => document.querySelectorAll('dialog fieldset [name^="pin:"]:checked').length === count,
    own.length
  )
  await submit(page)
  const before = new Map(world.files)
  if ((await compare(world, page, path, (ask) => model.remove(world.files, seen, ask))) !== 'done') return
  world.links = world.links.filter((link) => !own.includes(link))
  world.revoked.push(...own.map(({ url }) => url))
  await maybeUndo(world, page, before)
}

async function finishMove(
  world: World,
  page: Page,
  meanwhile: Meanwhile,
  from: string,
  to: string
): Promise<void> {
  const seen = model.see(world.files, from)
  await meanwhile(world.oneOf([from, to]))
  await submit(page)
  const before = new Map(world.files)
  if ((await compare(world, page, from, (ask) => model.move(world.files, seen, to, ask))) !== 'done') return
  const isUndone = await maybeUndo(world, page, before)
  // A move between names is undone by another move, which also takes the links of former items along.
  const isByMove = !from.includes('/') || model.topOf(from) !== model.topOf(to)
  const follow = (source: string, target: string): void => {
    for (const link of world.links)
      if (model.isWithin(link.path, source)) link.path = target + link.path.slice(source.length)
  }
  if (!isUndone) follow(from, to)
  else if (isByMove) follow(to, from)
}

const rename: Action = async (world, page, meanwhile, near) => {
  const path = pickPath(world, near)
  if (path === undefined) return
  const name = world.oneOf(NAMES.filter((one) => one !== model.nameOf(path)))
  world.log(`rename ${path} to ${name}`)
  await open(world, page, model.parentOf(path))
  await choose(page, 'Rename', model.nameOf(path))
  await typeName(page, name)
  await finishMove(world, page, meanwhile, path, model.join(model.parentOf(path), name))
}

const move: Action = async (world, page, meanwhile, near) => {
  const path = pickPath(world, near)
  if (path === undefined) return
  const parent = model.parentOf(path)
  const folders = ['', ...model.foldersOf(world.files)].filter(
    (one) => one !== parent && !model.isWithin(one, path)
  )
  if (folders.length === 0) return
  const folder = world.oneOf(folders)
  world.log(`move ${path} into "${folder}"`)
  await open(world, page, parent)
  await choose(page, 'Move', model.nameOf(path))
  await pickFolder(page, parent, folder)
  await finishMove(world, page, meanwhile, path, model.join(folder, model.nameOf(path)))
}

/** The model has no trash. A restore must bring back all of its entry, and change nothing else unasked. */
const restore: Action = async (world, page) => {
  const { client } = world
  const entries = (await client.trash.list()).filter(({ action }) => action !== 'move')
  if (entries.length === 0) return
  const entry = world.oneOf(entries)
  const contents = await contentsOf(client, entry)
  world.log(`restore ${entry.label} of ${entry.name}`)
  await openLatest(world, page, '')
  await choose(page, 'Deleted items')
  await page.waitForFunction(
    (count) => document.querySelectorAll('[aria-label=Trash] li').length === count,
    entries.length
  )
  await button(page, 'Restore').nth(entries.indexOf(entry)).click()
  const answers = new Map<Asked, boolean>()
  await answerAll(page, (question) => {
    const answer = question === 'changed' || world.chance(0.8)
    world.log(`  ${question}: ${answer}`)
    answers.set(question, answer)
    return answer
  })
  await finish(page, 'Deleted items')
  const [before, after] = [world.files, await storedFiles(client)]
  for (const [path, size] of before)
    if (!(answers.get('replace') && model.isWithin(path, entry.name))) assert.is(after.get(path), size, path)
  const isRefused = entry.action === 'delete' && before.has(entry.name)
  if (!isRefused && ![...answers.values()].includes(false))
    assert.equal(
      contents.filter((size) => ![...after.values()].includes(size)),
      [],
      'not restored'
    )
  world.files = after
}

const download: Action = async (world, page, _, near) => {
  const path = pickPath(world, near)
  if (path === undefined) return
  const size = world.files.get(path)
  world.log(`download ${path}`)
  await (size === undefined ? openLatest : open)(world, page, model.parentOf(path))
  const label = size === undefined ? 'Download as zip' : 'Download'
  const [name, content] = await saved(page, () => choose(page, label, model.nameOf(path)))
  await answerAll(page, (question) => assert.unreachable(question) as never)
  if (size !== undefined) return assert.is(content, 'x'.repeat(size))
  assert.is(name, `${model.nameOf(path)}.zip`)
  for (const key of world.files.keys())
    if (model.isWithin(key, path)) assert.ok(content.includes(key.slice(path.length + 1)), key)
}

const share: Action = async (world, page, _, near) => {
  const path = pickPath(world, near)
  if (path === undefined) return
  world.log(`share ${path}`)
  await open(world, page, model.parentOf(path))
  await choose(page, 'Share', model.nameOf(path))
  await button(page, 'Create link').click()
  world.links.push({ url: await dialog(page, 'Share').getByRole('textbox').inputValue(), path })
  await answerAll(page, (question) => assert.unreachable(question) as never)
  await finish(page, 'Share')
}

const reload: Action = async (world, page) => {
  world.log('reload')
  await page.reload()
}

/** Each as often as it should be drawn. */
export const ACTIONS: readonly Action[] = [
  ...Array.from({ length: 5 }, () => upload),
  ...[createFolder, remove, rename, move, move, restore].flatMap((action) => [action, action]),
  replace,
  download,
  share,
  reload
]
