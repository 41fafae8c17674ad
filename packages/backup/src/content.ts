/** The tasks of any stored file or folder, in a backup or not: `cairn put`, `get`, `ls` and others. */
import type { Ref } from '@cairn/client'
import { type BackupHost, contextOf } from './api/context.ts'
import { diffVersions } from './inspect/diff.ts'
import { lostFilesAmong, statusWithLostFiles } from './inspect/lost-files.ts'
import { openPath } from './inspect/open-path.ts'
import { listRoots } from './inspect/roots.ts'
import { type VerifyOptions, verifyPath } from './inspect/verify.ts'
import type { DownloadOptions } from './restore/download.ts'
import { get, type RestoreHooks } from './restore/restore.ts'
import { resolveState } from './states/states.ts'
import { encrypts } from './upload/encryption-choice.ts'
import { warnOfNameCollisions } from './upload/name-collisions.ts'
import { blocksOfPut, preparePut } from './upload/put-path.ts'
import type { UploadOptions } from './upload/upload.ts'

export function createContent(host: BackupHost) {
  const context = contextOf(host)
  const { client, signal, reporter } = context
  return {
    // Writing
    encrypts: (requested: boolean | undefined) => encrypts(context, requested),
    preparePut: (path: string) => preparePut(context, path),
    dryPut: (path: string, options: Omit<UploadOptions, 'ack'>) => blocksOfPut(context, path, options),
    warnOfNamesakes: async (ref: Ref) => warnOfNameCollisions(await client(), ref, reporter),

    // Reading
    list: (options: { isSurveyed: boolean }) => listRoots(context, options),
    resolve: async (text: string) => resolveState(text, await client(), signal),
    open: (text: string) => openPath(context, text),
    get: (text: string, options: DownloadOptions, hooks?: RestoreHooks) => get(context, text, options, hooks),
    diff: (first: string, second: string | undefined) => diffVersions(context, first, second),
    verify: (path: string, text: string, options: VerifyOptions) => verifyPath(context, path, text, options),
    status: (text: string) => statusWithLostFiles(context, text),
    lostFiles: async (roots: readonly string[]) => lostFilesAmong(await client(), roots, signal)
  }
}
