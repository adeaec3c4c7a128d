/** Checks that the authority in a folder can sign certificates that will work. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { UsageError } from '../options/usage.ts';
import { DAY_MILLISECONDS, type KeyPair } from './authority.ts';

const MANUAL = 'docs/operating/renewals.md says how to replace the authority.';

/** The authority that belongs to the key, and what the user should know of it. */
export interface SigningAuthority extends KeyPair {
  readonly warnings: readonly string[];
}

/**
 * `files.certificate` has several authorities during a change. Throws a {@link UsageError} if none
 * of them can sign with the key. `days` is the life of the new certificates.
 */
export function signingAuthority(files: KeyPair, folder: string, days: number): SigningAuthority {
  const refusal = (why: string): Error =>
    new UsageError(`in ${folder}, ${why}. No file was changed. ${MANUAL}`);
  const parsed = <Value>(name: string, parse: () => Value): Value => {
    try {
      return parse();
    } catch {
      throw refusal(`${name} is damaged, incomplete, or protected by a passphrase`);
    }
  };
  const key = parsed('authority.key', () => createPrivateKey(files.key));
  const blocks = files.certificate.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  const all = parsed('authority.pem', () => blocks.map((one) => new X509Certificate(one)));
  const [own] = all.filter((one) => one.checkPrivateKey(key)).sort((a, b) => endOf(b) - endOf(a));
  if (own === undefined) {
    throw refusal(
      "authority.key belongs to no authority in authority.pem: put the current authority's key there",
    );
  }
  if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1') {
    throw refusal('authority.key is no ECDSA P-256 key: sign with the tool that has created it');
  }
  if (endOf(own) < Date.now()) throw refusal(`the authority has expired on ${own.validTo}`);
  const warnings: string[] = [];
  if (endOf(own) < Date.now() + days * DAY_MILLISECONDS) {
    warnings.push(
      `the authority is valid only until ${own.validTo}, and so are these certificates. ${MANUAL}`,
    );
  }
  if (all.some((one) => Date.parse(one.validFrom) > Date.parse(own.validFrom))) {
    warnings.push(`authority.pem has a newer authority than that of authority.key, which signs. ${MANUAL}`);
  }
  return { certificate: own.toString(), key: files.key, warnings };
}

const endOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);
