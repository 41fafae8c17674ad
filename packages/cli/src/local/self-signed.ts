/**
 * Creation of a self-signed server certificate (RFC 5280) with a P-256 key. It is no authority, so a client
 * that trusts it trusts no other server.
 */
import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { TlsCertificate } from '@cairn/gateway'
import { AsnConvert, OctetString } from '@peculiar/asn1-schema'
import * as x509 from '@peculiar/asn1-x509'

const DAY_MS = 24 * 3_600_000
/**
 * Lifetime, ms. As long as possible, because every client must trust a renewed certificate again. Apple's
 * systems refuse more than 825 days, counted with the day before creation and the last second.
 */
const VALID_MS = 823 * DAY_MS
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2'
const COMMON_NAME = '2.5.4.3'

/** @param names host names, wildcard names and IP addresses */
export function createSelfSigned(names: readonly string[], nowMs = Date.now()): TlsCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const serial = Uint8Array.of(1, ...randomBytes(15))
  // Clients look a trusted certificate up by its subject, so each node's must differ.
  const utf8String = `Cairn ${Buffer.from(serial).toString('hex', 1, 9)}`
  const value = new x509.AttributeValue({ utf8String })
  const subject = new x509.Name([
    new x509.RelativeDistinguishedName([new x509.AttributeTypeAndValue({ type: COMMON_NAME, value })])
  ])
  const signature = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 })
  const alternatives = names.map(
    (name) => new x509.GeneralName(isIP(name) ? { iPAddress: name } : { dNSName: name })
  )
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: serial.buffer,
    signature,
    issuer: subject,
    subject,
    // It begins a day early, for clients whose clock is behind.
    validity: new x509.Validity({
      notBefore: new Date(nowMs - DAY_MS),
      notAfter: new Date(nowMs + VALID_MS)
    }),
    subjectPublicKeyInfo: AsnConvert.parse(
      publicKey.export({ type: 'spki', format: 'der' }),
      x509.SubjectPublicKeyInfo
    ),
    extensions: new x509.Extensions([
      extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: false })),
      extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth])),
      extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(alternatives))
    ])
  })
  const signed = sign('sha256', new Uint8Array(AsnConvert.serialize(tbsCertificate)), privateKey)
  const signatureValue = Uint8Array.from(signed).buffer
  const certificate = new x509.Certificate({ tbsCertificate, signatureAlgorithm: signature, signatureValue })
  return {
    cert: new X509Certificate(new Uint8Array(AsnConvert.serialize(certificate))).toString(),
    key: `${privateKey.export({ type: 'pkcs8', format: 'pem' })}`
  }
}

function extension(extnID: string, value: object): x509.Extension {
  return new x509.Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(value)) })
}
