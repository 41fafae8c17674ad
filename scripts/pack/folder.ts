/** Directory layout of the published package: code, types, manifest, README and licences. */
import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundle } from './bundle.ts'
import { manifest } from './manifest.ts'
import { copyTypes } from './types.ts'

const LICENCES = ['LICENSE-APACHE', 'LICENSE-MIT']

export interface Laid {
  root: string
  folder: string
  /** Whether to include type declarations, which are not needed to run the package. */
  withTypes: boolean
  repository?: string | undefined
}

export async function layFolder({ root, folder, withTypes, repository }: Laid): Promise<void> {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  await layCode({ root, folder, withTypes })
  layTexts(root, folder, 'cli', manifest(root, repository))
}

/** Writes the manifest, the licences and the README of a workspace package. */
export function layTexts(root: string, folder: string, readmeOf: string, options: object): void {
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(options, undefined, 2)}\n`)
  for (const name of LICENCES) copyFileSync(join(root, name), join(folder, name))
  copyFileSync(join(root, 'packages', readmeOf, 'README.md'), join(folder, 'README.md'))
}

/** Builds the type declarations of all packages. */
export function compile(root: string): void {
  execFileSync(join(root, 'node_modules', '.bin', 'tsc'), ['-b'], { cwd: root, stdio: 'inherit' })
}

/** Writes only the build output, to `dist` in a folder. The folder may be the repository root. */
export async function layCode({ root, folder, withTypes }: Omit<Laid, 'repository'>): Promise<void> {
  const notices = await bundle(root, folder)
  writeFileSync(join(folder, 'dist', 'LICENSES-OF-LIBRARIES'), notices)
  if (withTypes) {
    compile(root)
    copyTypes(root, folder, 'cli/dist/library.d.ts')
  }
  const command = join(folder, 'dist', 'code', 'cairn.js')
  writeFileSync(command, `#!/usr/bin/env node\n${readFileSync(command, 'utf8')}`)
  chmodSync(command, 0o755)
}
