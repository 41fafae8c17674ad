packages: [packages/*, scripts, test/node26]
allowBuilds:
  classic-level: false # ships a prebuilt binary, so nothing needs compiling or downloading
  esbuild: false # likewise: its install script only checks that the platform package is present
autoInstallPeers: false
ignoreScripts: true # the root `prepare` script is only for installs from a git URL
# Packages that are imported throughout the clone are hoisted instead of listed in the root manifest. npm
# would install listed ones for everyone who installs from a git URL, and does not support `workspace:`.
publicHoistPattern:
  - "@cairn/*"
  - "@aws-sdk/client-s3"
  - "@biomejs/biome"
  - "@helia/unixfs"
  - "@types/multicast-dns"
  - "@types/node"
  - "axe-core"
  - "blockstore-fs"
  - "c8"
  - "chai"
  - "chai-as-promised"
  - "esbuild"
  - "interface-blockstore"
  - "interface-blockstore-tests"
  - "keyv"
  - "multiformats"
  - "playwright-core"
  - "typescript"
  - "unstorage"
  - "uvu"

# Cairn does not import this peer of the certificate library itself.
packageExtensions:
  "@peculiar/asn1-schema": { dependencies: { asn1js: 4.1.0 } }
  "@peculiar/asn1-x509": { dependencies: { asn1js: 4.1.0 } }
