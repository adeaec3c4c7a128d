import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { nodeCertificateName } from '@seriatim/protocol';

/** A node's certificate and key, and the authorities that it trusts. */
export interface Certificates {
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  /** When the node's certificate expires, milliseconds since 1970. */
  readonly expiresAt: number;
  /** When the authorities behind that certificate expire, including intermediate ones. */
  readonly authorityExpiresAt: number;
}

/** {@link Certificates} as a node has read them from its files. */
export interface NodeCertificates extends Certificates {
  /** When the authority of a certificate in DER expires. Undefined: it is not in the node's files. */
  readonly authorityEndOf: (certificate: Buffer) => number | undefined;
}

/** The fastest first. */
const CIPHERS = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256';
const HAS_ML_KEM = process.versions.openssl.localeCompare('3.5', 'en', { numeric: true }) >= 0;
/** The caller chooses the key exchange. With P-521, a handshake would cost seven times as much. */
const GROUPS = `${HAS_ML_KEM ? 'X25519MLKEM768:' : ''}X25519:P-256`;

/** Reads the three files of a node, in PEM format. Throws if other nodes would refuse them. */
export function parseCertificates(
  node: number,
  [cert = '', key = '', ca = '']: readonly string[],
  now: number,
): NodeCertificates {
  const chain = certificatesIn(cert, 'certificate');
  const [own] = chain;
  if (own === undefined) throw new Error('the certificate file holds no certificate');
  const expiresAt = Date.parse(own.validTo);
  if (now < Date.parse(own.validFrom) || now > expiresAt) {
    throw new Error(`the certificate is valid only from ${own.validFrom} to ${own.validTo}`);
  }
  if (!namesNode(own, node)) throw new Error(`the certificate lacks the name ${nodeCertificateName(node)}`);
  const trusted = certificatesIn(ca, 'authority');
  if (!trusted.some(({ publicKey }) => chain.some((one) => one.verify(publicKey)))) {
    throw new Error('no authority in the authority file has signed the certificate');
  }
  if (!key.includes('PRIVATE KEY')) throw new Error('the key file holds no key');
  if (!own.checkPrivateKey(parsed('key', () => createPrivateKey(key)))) {
    throw new Error('the key does not belong to the certificate');
  }
  const options: SecureContextOptions = {
    cert,
    key,
    ca,
    minVersion: 'TLSv1.3',
    ciphers: CIPHERS,
    ecdhCurve: GROUPS,
  };
  const authorities = [...chain.slice(1), ...trusted];
  return {
    options,
    context: createSecureContext(options),
    expiresAt,
    authorityExpiresAt: trustedUntil(own, authorities, trusted) ?? expiresAt,
    authorityEndOf: (certificate) => trustedUntil(new X509Certificate(certificate), authorities, trusted),
  };
}

/**
 * When the last path from a certificate through `others` to a `trusted` authority ends. A path ends
 * as soon as one of its authorities expires. Undefined: there is no path.
 */
function trustedUntil(
  certificate: X509Certificate,
  others: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
): number | undefined {
  const issuers = others.filter((one) => certificate.checkIssued(one) && certificate.verify(one.publicKey));
  const rest = others.filter((one) => !issuers.includes(one));
  const ends = issuers.flatMap((issuer) => {
    const own = Date.parse(issuer.validTo);
    const above = trustedUntil(issuer, rest, trusted);
    if (above !== undefined) return [Math.min(own, above)];
    return trusted.includes(issuer) ? [own] : [];
  });
  return ends.length === 0 ? undefined : Math.max(...ends);
}

/** True if the node's name is the certificate's common name, or one of its DNS names. */
export const namesNode = (certificate: X509Certificate, node: number): boolean =>
  certificate.checkHost(nodeCertificateName(node), { subject: 'always', wildcards: false }) !== undefined;

const certificatesIn = (pem: string, file: string): X509Certificate[] =>
  (pem.match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g) ?? []).map((one) =>
    parsed(file, () => new X509Certificate(one)),
  );

/** OpenSSL's own messages name neither the file nor a likely cause. */
function parsed<Value>(file: string, parse: () => Value): Value {
  try {
    return parse();
  } catch (cause) {
    throw new Error(`the ${file} file is damaged, incomplete, or protected by a passphrase`, { cause });
  }
}
