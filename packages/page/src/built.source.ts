/**
 * On-demand build of the web UI in a source checkout. esbuild runs in a child process, so the node stays
 * responsive and retains none of its memory.
 */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { PageFile } from './file.ts'

const ESBUILD = fileURLToPath(new URL('../../../node_modules/esbuild/bin/esbuild', import.meta.url))
/** Size limit of one asset, bytes. Far above the size budget of the web UI. */
const FILE_BYTES_MAX = 8 * 1024 * 1024
/** Build timeout, ms. A build takes a second, and over a minute on an overloaded machine. */
const BUILD_MS = 300_000

let built: Promise<readonly PageFile[]> | undefined

/** Cached after a successful build. */
export function builtPage(): Promise<readonly PageFile[]> {
  built ??= build().catch((error: unknown) => {
    built = undefined
    throw error
  })
  return built
}

const FOR_BROWSERS = ['--format=esm', '--platform=browser', '--jsx=automatic', '--jsx-import-source=preact']
/** Leaves the zstd decoder and the extras out of a bundle, which loads them from this folder on first use. */
const forPage = (folder: string) => [
  ...FOR_BROWSERS,
  `--alias:fzstd=${folder}/zstd.js`,
  `--alias:#extras=${folder}/extras.js`,
  `--external:${folder}/*`
]
/** The codecs compute a URL of their WebAssembly files even if they receive them compiled. */
const FOR_THREAD = ['--platform=node', '--loader:.wasm=binary', '--define:import.meta.url="file:///"']

function build(): Promise<readonly PageFile[]> {
  const asset = async (name: string, type: string, text: Promise<string>) => ({
    name,
    type,
    text: await text
  })
  return Promise.all([
    asset('icon.svg', 'image/svg+xml', readSource('icon.svg')),
    asset('index.html', 'text/html', readSource('index.html')),
    asset('dead-link.html', 'text/html', notice(DEAD_LINK)),
    asset('unavailable.html', 'text/html', notice(UNAVAILABLE)),
    asset('open.html', 'text/html', readSource('open.html')),
    asset('open.js', 'text/javascript', bundled('open.tsx', forPage('/open'))),
    asset('main.js', 'text/javascript', bundled('main.tsx', forPage('/page'))),
    asset('first-start.html', 'text/html', readSource('first-start.html')),
    asset('first-start.js', 'text/javascript', bundled('first-start.tsx', forPage('/page'))),
    asset('first-start.css', 'text/css', bundled('first-start.css', [])),
    asset('extras.js', 'text/javascript', bundled('state/extras.ts', FOR_BROWSERS)),
    asset('zstd.js', 'text/javascript', bundled('zstd.ts', FOR_BROWSERS)),
    asset('main.css', 'text/css', bundled('main.css', [])),
    asset('thumbnail-worker.js', 'text/javascript', bundled('thumbnail-worker.ts', FOR_THREAD))
  ])
}

const DEAD_LINK =
  'This link has expired, was revoked or is not valid, or its files are offline. Ask the sender.'
const UNAVAILABLE = 'The shared files were deleted or cannot be read now. Try again later, or ask the sender.'

const notice = async (sentence: string) => (await readSource('notice.html')).replace('SENTENCE', sentence)

function readSource(name: string): Promise<string> {
  return readFile(new URL(name, import.meta.url), 'utf8')
}

async function bundled(name: string, target: readonly string[]): Promise<string> {
  const options = ['--bundle', '--minify', '--target=es2022', '--conditions=cairn-src', '--log-level=error']
  const args = [ESBUILD, fileURLToPath(new URL(name, import.meta.url)), ...options, ...target]
  const limits = { maxBuffer: FILE_BYTES_MAX, timeout: BUILD_MS }
  return (await promisify(execFile)(process.execPath, args, limits)).stdout
}
