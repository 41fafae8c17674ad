/**
 * The TLS certificate of a node: read from files, and replaced when they change. Only a certificate with its
 * matching key is ever used, so a half-finished renewal leaves the previous one in place.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { CairnError } from '@cairn/core'
import type { TlsCertificate } from '@cairn/gateway'
import type { Output } from '../output/output.ts'
import type { CertificateFiles } from '../session/serving.ts'

/** Interval at which the files are read again, ms. Polling also sees a replaced symlink or folder. */
const RELOAD_MS = 5_000

type Log = Pick<Output, 'info' | 'warn'>

export interface Certificate extends TlsCertificate {
  fingerprint: string
  expiresMs: number
  /** The host names that it is valid for, without wildcards. */
  hostnames: readonly string[]
}

/** @throws CairnError BAD_CONFIG */
export async function readCertificate({ certFile, keyFile }: CertificateFiles): Promise<Certificate> {
  const [cert, leaf] = await readPem(certFile, 'certificate', (pem) => new X509Certificate(pem))
  const [key, privateKey] = await readPem(keyFile, 'private key without a passphrase', (pem) =>
    createPrivateKey({ key: pem, passphrase: '' })
  )
  try {
    if (!leaf.checkPrivateKey(privateKey)) throw new Error('the key belongs to another certificate')
    createSecureContext({ cert, key })
  } catch (cause) {
    throw new CairnError(
      'BAD_CONFIG',
      `cannot use ${certFile} with ${keyFile}: ${(cause as Error).message}`,
      {
        cause,
        hint: "the certificate file must begin with the server's own certificate, followed by its chain"
      }
    )
  }
  const hostnames = (leaf.subjectAltName ?? '')
    .split(', ')
    .flatMap((name) => /^DNS:([\w.-]+)$/.exec(name)?.[1] ?? [])
  return { cert, key, fingerprint: leaf.fingerprint256, expiresMs: Date.parse(leaf.validTo), hostnames }
}

async function readPem<T>(file: string, what: string, parse: (pem: string) => T): Promise<[string, T]> {
  const pem = await readFile(file, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    throw new CairnError('BAD_CONFIG', `cannot read ${file}: ${cause.code}`, {
      cause,
      hint: 'check its path and permissions, or turn TLS off with --no-tls'
    })
  })
  try {
    return [pem, parse(pem)]
  } catch (cause) {
    throw new CairnError('BAD_CONFIG', `${file} is not a PEM ${what}`, {
      cause,
      hint: 'give the certificate chain as --tls-cert, and its private key as --tls-key'
    })
  }
}

/** Returns the getter of the newest usable certificate. The files are watched until `signal` aborts. */
export function watchCertificate(
  files: CertificateFiles,
  first: Certificate,
  { log, signal, everyMs = RELOAD_MS }: { log: Log; signal: AbortSignal; everyMs?: number }
): () => Certificate {
  let current = first
  let lastProblem: string | undefined
  const check = async (): Promise<void> => {
    let problem: string | undefined
    try {
      const found = await readCertificate(files)
      if (found.cert !== current.cert) {
        current = found
        log.info(`TLS certificate reloaded: ${found.fingerprint}`)
      }
      if (found.expiresMs < Date.now()) problem = `the TLS certificate in ${files.certFile} has expired`
    } catch (error) {
      problem = `${(error as Error).message}; the previous TLS certificate stays in use`
    }
    if (problem !== undefined && problem !== lastProblem) log.warn(problem)
    lastProblem = problem
    if (!signal.aborted) setTimeout(check, everyMs).unref()
  }
  void check()
  return () => current
}

/**
 * The files of the node's self-signed certificate. It is kept, so that clients keep trusting it, unless it
 * has expired or lacks a configured name.
 * @param configured host names and listen addresses; a wildcard address stands for this machine's addresses
 */
export async function selfSignedFiles(
  home: string,
  configured: readonly string[],
  log: Log
): Promise<CertificateFiles> {
  const folder = join(home, 'tls')
  const files = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') }
  const old = await readCertificate(files).catch((error: CairnError) => {
    // Missing or half-written files are replaced, but unreadable ones may be in use.
    if ((error.cause as NodeJS.ErrnoException).code === 'EACCES') throw error
  })
  if (old && old.expiresMs > Date.now() && configured.every((name) => covers(old, name))) return files
  const isEverywhere = configured.some((name) => name === '0.0.0.0' || name === '::')
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses)
  const addresses = isEverywhere ? own.filter(({ scopeid }) => !scopeid).map(({ address }) => address) : []
  const machine = /^[a-z0-9][a-z0-9.-]*$/i.test(hostname()) ? [hostname()] : []
  const { createSelfSigned } = await import('./self-signed.ts')
  const names = new Set([...configured, 'localhost', '127.0.0.1', '::1', ...machine, ...addresses])
  const { cert, key } = createSelfSigned([...names])
  await mkdir(folder, { recursive: true })
  await writeFile(files.keyFile, key, { mode: 0o600, flush: true })
  await writeFile(files.certFile, cert, { flush: true })
  if (old)
    log.warn('the self-signed certificate expired or lacked a name, and was replaced; trust the new one')
  return files
}

function covers({ cert }: Certificate, name: string): boolean {
  const leaf = new X509Certificate(cert)
  // OpenSSL matches nothing against the wildcard of a single label, such as `*.nas`.
  if (leaf.subjectAltName?.split(', ').includes(`DNS:${name}`)) return true
  return (isIP(name) ? leaf.checkIP(name) : leaf.checkHost(name.replace('*', 'bucket'))) !== undefined
}
