/** Native addons for one platform, placed in `node_modules` as an install would place them. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

/** Copies LevelDB's addon. @throws if there is no prebuilt binary for the platform */
export function layLevel(root: string, folder: string, system: string): void {
  const require = createRequire(join(root, 'packages', 'store', 'package.json'))
  const from = dirname(require.resolve('classic-level/package.json'))
  const [platform = '', arch = ''] = system.split('-')
  const position = readdirSync(join(from, 'prebuilds')).find((name) => {
    return (
      name.startsWith(`${platform}-`) &&
      name
        .slice(platform.length + 1)
        .split('+')
        .includes(arch)
    )
  })
  // Choose the glibc build, because the Node binary needs glibc.
  const binary = readdirSync(join(from, 'prebuilds', position ?? '')).find((name) => !name.includes('musl'))
  if (position === undefined || binary === undefined)
    throw new Error(`classic-level has no binary for ${system}`)
  const to = join(folder, 'node_modules', 'classic-level')
  mkdirSync(to, { recursive: true })
  writeFileSync(join(to, 'binding.js'), "module.exports = require('./level.node')\n")
  copyFileSync(join(from, 'prebuilds', position, binary), join(to, 'level.node'))
  writeFileSync(join(to, 'package.json'), '{ "main": "binding.js" }\n')
}

/** Copies BLAKE3's addon if it is installed for that platform. Otherwise the JavaScript fallback is used. */
export function layBlake3(root: string, folder: string, system: string): boolean {
  const require = createRequire(join(root, 'packages', 'blocks', 'package.json'))
  const beside = dirname(dirname(require.resolve('@napi-rs/blake-hash')))
  const name = `blake-hash-${system}${system.startsWith('linux') ? '-gnu' : ''}`
  const from = join(beside, name)
  const binary = existsSync(from) ? readdirSync(from).find((file) => file.endsWith('.node')) : undefined
  if (binary === undefined) return false
  const to = join(folder, 'node_modules', '@napi-rs', 'blake-hash')
  mkdirSync(to, { recursive: true })
  copyFileSync(join(from, binary), join(to, 'blake3.node'))
  writeFileSync(join(to, 'package.json'), '{ "main": "blake3.node" }\n')
  return true
}
