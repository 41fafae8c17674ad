/**
 * The settings table: type, default, description and an example of each key in `cairn.toml`. It is the source
 * of `cairn config`, the sample file and the manual's settings reference.
 */
import { keyOf, type Settings } from './settings.ts'

export interface SettingDefinition {
  type: string
  /** The default, in words. */
  without: string
  /** A one-line description. */
  about: string
  /** An example value, in TOML. */
  example: string
}

export const SETTINGS: { readonly [K in keyof Required<Settings>]: SettingDefinition } = {
  listen: {
    type: 'list of addresses',
    without: 'loopback; all interfaces among friends, in a public network or with mdns',
    about: 'Addresses on which other nodes reach this node',
    example: '["0.0.0.0:4001"]'
  },
  advertise: {
    type: 'list of addresses',
    without: 'those of listen',
    about: 'Names or addresses that other nodes dial',
    example: '["nas.example.org"]'
  },
  seed: {
    type: 'list of addresses',
    without: 'none',
    about: 'Addresses at which to look for other nodes',
    example: '["nas.example.org:4001"]'
  },
  capacity: {
    type: 'size',
    without: 'half of the free space',
    about: 'Disk space limit; with 0 the node stores no blocks',
    example: '"200GB"'
  },
  disk: {
    type: 'list of PATH[:SIZE]',
    without: 'the data directory',
    about: 'Disks for the blocks; remembered until they are drained',
    example: '["/mnt/a:4TB", "/mnt/b"]'
  },
  indexDir: {
    type: 'path',
    without: 'each disk holds its own',
    about: 'Folder for the indexes of all disks, such as one on an SSD',
    example: '"/var/lib/cairn-index"'
  },
  lend: {
    type: 'list of rates',
    without: 'no limit',
    about: 'Hourly, daily and monthly limits on uploads to other nodes',
    example: '["50GB/day", "1TB/month"]'
  },
  uploadRate: {
    type: 'rate',
    without: 'no limit',
    about: 'Limit on how fast this node sends blocks to nodes outside its LAN',
    example: '"5Mbit/s"'
  },
  zone: {
    type: 'string',
    without: 'none',
    about: 'Failure domain, such as a building or rack; copies go to different zones',
    example: '"cellar"'
  },
  name: { type: 'string', without: 'two generated words', about: 'Name of this node', example: '"old-pc"' },
  replicas: {
    type: 'integer',
    without: "3, or the network's",
    about: 'Replication factor of a network created here, and of data stored from here',
    example: '3'
  },
  encrypt: {
    type: 'boolean',
    without: 'only in a friends or public network',
    about: 'Encrypt puts, uploads in the web UI, and buckets that S3 clients create',
    example: 'true'
  },
  mdns: { type: 'boolean', without: 'false', about: 'Discover nodes on the local network', example: 'true' },
  portMapping: {
    type: 'boolean',
    without: 'true',
    about: 'In a public network, ask the router to forward the port, by UPnP or NAT-PMP',
    example: 'false'
  },
  maxOffline: {
    type: 'duration',
    without: '3d among friends, otherwise 0',
    about: 'Time that this node may be offline before the others replace its copies',
    example: '"3d"'
  },
  repairDelay: {
    type: 'duration',
    without: '15s',
    about: 'Time to wait for an offline node before replacing its copies',
    example: '"15s"'
  },
  repairRate: {
    type: 'rate',
    without: 'no limit',
    about: 'Limit on how fast this node fetches missing copies',
    example: '"20MB/s"'
  },
  port: {
    type: 'port',
    without: '7401, or any free port',
    about: 'Port of the HTTP API and web UI',
    example: '7401'
  },
  host: {
    type: 'IP address',
    without: '127.0.0.1',
    about: 'Address of the HTTP API, web UI and S3; 0.0.0.0 or :: for all',
    example: '"192.168.1.7"'
  },
  hostname: {
    type: 'list of host names',
    without: 'those of tls-cert',
    about: 'Names by which clients reach this node; the first appears in URLs',
    example: '["nas.example.org"]'
  },
  tls: {
    type: 'boolean',
    without: 'only with tls-cert',
    about: 'Serve HTTPS; self-signed without tls-cert',
    example: 'true'
  },
  tlsCert: {
    type: 'path',
    without: 'none',
    about: 'PEM certificate chain, reloaded when it changes',
    example: '"/etc/cairn/fullchain.pem"'
  },
  tlsKey: {
    type: 'path',
    without: 'none',
    about: 'PEM private key of tls-cert',
    example: '"/etc/cairn/privkey.pem"'
  },
  freeReads: {
    type: 'boolean',
    without: 'only from this machine',
    about: 'Allow reads by CID without a token',
    example: 'true'
  },
  origin: {
    type: 'list of origins',
    without: 'none',
    about: 'Web origins that may call this node (CORS)',
    example: '["https://photos.example"]'
  },
  files: {
    type: 'true, port or address',
    without: 'off',
    about: 'Serve unencrypted files by URL; names need a token',
    example: 'true'
  },
  links: {
    type: 'true, port or address',
    without: 'off',
    about: 'Serve share links, and nothing else',
    example: 'true'
  },
  s3: { type: 'boolean', without: 'false', about: 'Serve the S3 API', example: 'true' },
  s3Domain: {
    type: 'list of host names',
    without: 'only BUCKET.localhost',
    about: 'Host names of the S3 API; BUCKET.HOST addresses a bucket',
    example: '["s3.example.org"]'
  },
  trustedProxy: {
    type: 'list of addresses or ranges',
    without: 'none',
    about: 'Reverse proxies whose X-Forwarded-For and X-Forwarded-Proto S3 believes',
    example: '["10.0.0.0/24"]'
  },
  s3StaleReads: {
    type: 'boolean',
    without: 'false',
    about: 'Without a quorum, serve S3 reads from the last known state',
    example: 'true'
  },
  s3Port: { type: 'port', without: '7480, or any free port', about: 'Port of the S3 API', example: '7480' },
  accessLog: {
    type: 'path',
    without: 'none',
    about: 'File that gets a JSON line for each S3 request',
    example: '"access.log"'
  },
  bulkPort: {
    type: 'port',
    without: 'any free port',
    about: 'Port for block transfers between nodes',
    example: '4002'
  },
  notifyUrl: {
    type: 'URL',
    without: 'none',
    about: 'Webhook that receives alerts as JSON by POST',
    example: '"https://example.org/hook"'
  },
  notifyCommand: {
    type: 'string',
    without: 'none',
    about: 'Shell command run for each alert, with the text in CAIRN_NOTICE and on stdin',
    example: '\'notify-send Cairn "$CAIRN_NOTICE"\''
  },
  notifyDesktop: {
    type: 'boolean',
    without: 'true',
    about: 'Show alerts as notifications, if this machine has a desktop',
    example: 'false'
  },
  notifyMail: {
    type: 'e-mail address',
    without: 'none',
    about: "Recipient of alerts, sent with this machine's sendmail",
    example: '"me@example.org"'
  },
  node: {
    type: 'list of URLs',
    without: 'the local node',
    about: 'Nodes that commands connect to',
    example: '["http://127.0.0.1:7401"]'
  },
  trust: {
    type: 'list of paths or fingerprints',
    without: 'the public authorities',
    about: 'Certificates that commands trust for https nodes',
    example: '["nas.pem"]'
  },
  timeout: {
    type: 'duration',
    without: 'none',
    about: 'Time after which a command gives up',
    example: '"60s"'
  }
}

/** The environment variable of a key: CAIRN_BULK_PORT for `bulk-port`. */
export const variableOf = (key: string): string => `CAIRN_${key.replaceAll('-', '_').toUpperCase()}`

/** Keys that can also be set by an environment variable. */
export const BY_VARIABLE = new RegExp(
  '^(capacity|zone|name|replicas|repair-(delay|rate)|(s3-|bulk-)?port|host|files|links|node|' +
    'max-offline|tls-(cert|key)|trust)$'
)

/** A `cairn.toml` with every key commented out. */
export function sampleSettings(): string {
  const lines = Object.entries(SETTINGS).map(
    ([field, { about, example, without }]) =>
      `# ${about} (default: ${without})\n# ${keyOf(field)} = ${example}\n`
  )
  return [
    '# Settings of the Cairn node in this folder. Uncomment a line and restart the node to apply it.',
    '# Flags override CAIRN_* environment variables, which override this file.\n',
    ...lines
  ].join('\n')
}
