/**
 * Manifest of the published package: the root manifest without its clone-only fields. Installing from a git
 * URL uses the root manifest itself.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

type Manifest = Record<string, unknown>

/** @param repository URL of the sources; omitted from the manifest if unknown */
export function manifest(root: string, repository: string | undefined): Manifest {
  const own = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest
  const { private: _, packageManager, scripts, files, ...published } = own
  const dependencies = own.dependencies as Record<string, string>
  return {
    ...published,
    // With an exact version, an application with a later one would get a second class of CIDs.
    dependencies: { ...dependencies, multiformats: `^${dependencies.multiformats}` },
    ...(repository && {
      repository: { type: 'git', url: repository },
      homepage: `${homeOf(repository)}#readme`
    }),
    bin: { cairn: 'dist/code/cairn.js' }
  }
}

/** `git+ssh://git@example.org/us/cairn.git` -> `https://example.org/us/cairn`. */
function homeOf(repository: string): string {
  return repository.replace(/^(?:git\+)?\w+:\/\/(?:[^@/]+@)?/, 'https://').replace(/\.git$/, '')
}
