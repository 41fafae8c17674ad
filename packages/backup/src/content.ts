/**
 * The tasks of any stored file or folder, in a backup or not: `cairn put`, `get`, `ls` and others. Those that
 * read or write local files are loaded on first use, so that the other commands start faster.
 */
import type { Ref } from '@cairn/client'
import { type BackupHost, contextOf } from './api/context.ts'
import { diffVersions } from './inspect/diff.ts'
import { lostFilesAmong, statusWithLostFiles } from './inspect/lost-files.ts'
import { openPath } from './inspect/open-path.ts'
import { listRoots } from './inspect/roots.ts'
import type { VerifyOptions } from './inspect/verify.ts'
import type { DownloadOptions } from './restore/download.ts'
import type { RestoreHooks } from './restore/restore.ts'
import { resolveState } from './states/states.ts'
import { encrypts } from './upload/encryption-choice.ts'
import { warnOfNameCollisions } from './upload/name-collisions.ts'
import type { UploadOptions } from './upload/upload.ts'

export function createContent(host: BackupHost) {
  const context = contextOf(host)
  const { client, signal, reporter } = context
  return {
    // Writing
    encrypts: (requested: boolean | undefined) => encrypts(context, requested),
    preparePut: async (path: string) => (await import('./upload/put-path.ts')).preparePut(context, path),
    dryPut: async (path: string, options: Omit<UploadOptions, 'ack'>) =>
      (await import('./upload/put-path.ts')).blocksOfPut(context, path, options),
    warnOfNamesakes: async (ref: Ref) => warnOfNameCollisions(await client(), ref, reporter),

    // Reading
    list: (options: { isSurveyed: boolean }) => listRoots(context, options),
    resolve: async (text: string) => resolveState(text, await client(), signal),
    open: (text: string) => openPath(context, text),
    get: async (text: string, options: DownloadOptions, hooks?: RestoreHooks) =>
      (await import('./restore/restore.ts')).get(context, text, options, hooks),
    diff: (first: string, second: string | undefined) => diffVersions(context, first, second),
    verify: async (path: string, text: string, options: VerifyOptions) =>
      (await import('./inspect/verify.ts')).verifyPath(context, path, text, options),
    status: (text: string) => statusWithLostFiles(context, text),
    lostFiles: async (roots: readonly string[]) => lostFilesAmong(await client(), roots, signal)
  }
}
