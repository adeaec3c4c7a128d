/** A small certificate authority. All keys are ECDSA P-256, which every gRPC library supports. */
import 'reflect-metadata';
import { createPrivateKey, KeyObject, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
export const DAY_MILLISECONDS = 86_400_000;
const AUTHORITY_DAYS = 3_650;

/** A certificate and its key, in PEM format. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** Whom a certificate names. */
export interface Subject {
  readonly name: string;
  /** Host names and IP addresses of a server. A certificate without any serves only a client. */
  readonly hosts: readonly string[];
  /** How long it is valid from now. */
  readonly days: number;
}

/** Creates an authority that is valid for ten years. */
export function createAuthority(): Promise<KeyPair> {
  // Two authorities must differ in name, so that nodes can trust both during a change.
  const name = `Seriatim authority ${randomBytes(4).toString('hex')}`;
  return sign(null, { name, hosts: [], days: AUTHORITY_DAYS }, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
  ]);
}

/** Creates a key, and a certificate for it. */
export function issue(authority: KeyPair, subject: Subject): Promise<KeyPair> {
  const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
  const names = subject.hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  return sign(authority, subject, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension(names.length > 0 ? [serverAuth, clientAuth] : [clientAuth]),
    ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
  ]);
}

/** The host names and IP addresses in a certificate. */
export function hostsOf(certificate: string): string[] {
  const extension = new x509.X509Certificate(certificate).getExtension(x509.SubjectAlternativeNameExtension);
  return extension?.names.items.map(({ value }) => value) ?? [];
}

/** Without an authority, the certificate signs itself. */
async function sign(
  authority: KeyPair | null,
  { name, days }: Subject,
  extensions: x509.Extension[],
): Promise<KeyPair> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const issuer = authority === null ? null : new x509.X509Certificate(authority.certificate);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [name] }],
    issuer: issuer?.subjectName ?? [{ CN: [name] }],
    // The clock of another machine may be behind.
    notBefore: new Date(Date.now() - DAY_MILLISECONDS),
    notAfter: new Date(Date.now() + days * DAY_MILLISECONDS),
    signingAlgorithm: ALGORITHM,
    publicKey,
    signingKey: authority === null ? privateKey : await importKey(authority.key),
    extensions: [
      ...extensions,
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer?.publicKey ?? publicKey),
    ],
  });
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' });
  return { certificate: `${certificate.toString('pem')}\n`, key: String(key) };
}

function importKey(pem: string): Promise<webcrypto.CryptoKey> {
  const bytes = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' });
  return webcrypto.subtle.importKey('pkcs8', bytes, ALGORITHM, false, ['sign']);
}
