/**
 * Layout of `cairn-client`, the client without the node and without native code. Node gets a build that uses
 * its sockets and threads. Every other runtime gets the browser build, which needs only web standards.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundleClient } from './bundle.ts'
import { compile, type Laid, layTexts } from './folder.ts'
import { manifest } from './manifest.ts'
import { copyTypes } from './types.ts'

export async function layClient({ root, folder, withTypes, repository }: Laid): Promise<void> {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const notices = await bundleClient(root, folder)
  writeFileSync(join(folder, 'dist', 'LICENSES-OF-LIBRARIES'), notices)
  if (withTypes) {
    compile(root)
    copyTypes(root, folder, 'client/dist/index.d.ts')
  }
  layTexts(root, folder, 'client', clientManifest(root, repository))
}

function clientManifest(root: string, repository: string | undefined): object {
  const store = manifest(root, repository)
  const web = './dist/web/index.js'
  return {
    name: 'cairn-client',
    version: store.version,
    description: 'Client of the Cairn peer-to-peer store, for Node, browsers and workers',
    keywords: store.keywords,
    license: store.license,
    repository: store.repository,
    homepage: store.homepage,
    type: 'module',
    engines: { node: '>=26.1' },
    sideEffects: false,
    exports: {
      ...(store.exports as object),
      '.': {
        types: './dist/types/client/index.d.ts',
        browser: web,
        bun: web,
        deno: web,
        node: './dist/code/index.js',
        default: web
      }
    },
    dependencies: { multiformats: (store.dependencies as Record<string, string>).multiformats }
  }
}
