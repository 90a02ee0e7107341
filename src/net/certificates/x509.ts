/**
 * Creates X.509 certificates. Node.js cannot encode them, so this uses `@peculiar/asn1-x509`: the core of
 * `@peculiar/x509`, without its global polyfill.
 */
import { createHash, generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { AsnConvert, OctetString } from '@peculiar/asn1-schema'
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
  id_kp_clientAuth,
  id_kp_serverAuth,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version
} from '@peculiar/asn1-x509'

/** Object identifiers (RFC 5758 section 3.2, RFC 5280 appendix A.1). */
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2'
const COMMON_NAME = '2.5.4.3'

/** A certificate and its private key, both as PEM, and the common name of its subject. */
export interface KeyPair {
  readonly name: string
  readonly cert: string
  readonly key: string
}

export interface CertificateOptions {
  /** The common name, at most 64 characters. */
  readonly name: string
  readonly use: 'server' | 'client' | 'authority'
  /** Host names in ASCII, and IP addresses. */
  readonly hosts: readonly string[]
  /** The validity period, as Unix time in ms. */
  readonly fromMs: number
  readonly toMs: number
  /** The signing CA, also created by `makeCertificate`. Without one, the certificate is self-signed. */
  readonly issuer?: KeyPair | undefined
}

/**
 * Makes a key on the curve P-256, which every client knows and which keeps handshakes cheap, and a certificate for it.
 */
export function makeCertificate({ name, use, hosts, fromMs, toMs, issuer }: CertificateOptions): KeyPair {
  const { publicKey, privateKey: key } = generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' }
  })
  const extensions = [
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: use === 'authority' }), true),
    extension(
      id_ce_subjectKeyIdentifier,
      new SubjectKeyIdentifier(createHash('sha256').update(publicKey).digest().subarray(0, 20))
    )
  ]
  if (use !== 'authority')
    extensions.push(
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage([use === 'server' ? id_kp_serverAuth : id_kp_clientAuth]))
    )
  const names = hosts.map((host) => new GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }))
  if (names.length > 0) extensions.push(extension(id_ce_subjectAltName, new SubjectAlternativeName(names)))
  const signatureAlgorithm = new AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 })
  const tbsCertificate = new TBSCertificate({
    version: Version.v3,
    // The first byte keeps the serial number positive, and free of leading zeros.
    serialNumber: Uint8Array.of(1, ...randomBytes(15)).buffer,
    signature: signatureAlgorithm,
    issuer: nameOf(issuer?.name ?? name),
    validity: new Validity({ notBefore: truncateToSeconds(fromMs), notAfter: truncateToSeconds(toMs) }),
    subject: nameOf(name),
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, SubjectPublicKeyInfo),
    extensions: new Extensions(extensions)
  })
  const signatureValue = Uint8Array.from(sign('sha256', encode(tbsCertificate), issuer?.key ?? key)).buffer
  return {
    name,
    key,
    cert: new X509Certificate(
      encode(new Certificate({ tbsCertificate, signatureAlgorithm, signatureValue }))
    ).toString()
  }
}

const encode = (value: object): Buffer => Buffer.from(AsnConvert.serialize(value))

const extension = (extnID: string, value: object, critical = false): Extension =>
  new Extension({ extnID, critical, extnValue: new OctetString(encode(value)) })

const nameOf = (name: string): Name =>
  new Name([
    new RelativeDistinguishedName([
      new AttributeTypeAndValue({ type: COMMON_NAME, value: new AttributeValue({ utf8String: name }) })
    ])
  ])

/** Drops the milliseconds, which RFC 5280 section 4.1.2.5 forbids in a validity period. */
const truncateToSeconds = (ms: number): Date => new Date(Math.floor(ms / 1000) * 1000)
