import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import {
  type CallCredentials,
  type ChannelCredentials,
  type ChannelOptions,
  credentials,
  type Metadata,
} from '@grpc/grpc-js';
import { decodePem } from '@seriatim/protocol';
import { SeriatimError } from '../contracts/error.ts';
import { suppliedCredentials, type TokenSupplier, tokenHeaders } from './token-supplier.ts';

/** Files in PEM format. Each new connection reads them again, so you can replace them any time. */
export interface TlsFiles {
  /**
   * The authorities that signed the nodes' certificates.
   * @defaultValue those that Node trusts
   */
  readonly authorityFile?: string | undefined;
  /** The client's own certificate and key, in place of a token. */
  readonly certificateFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

/** How to reach a secured cluster. */
export interface SecurityOptions {
  /**
   * From `seriatim token create`. Without `tls` it travels in plain text. `new Cluster` also takes
   * a {@link TokenSupplier}.
   * @defaultValue none
   */
  readonly token?: string | undefined;
  /**
   * Encrypts all connections, and checks the nodes' certificates.
   * @defaultValue false
   */
  readonly tls?: boolean | TlsFiles | undefined;
}

/** {@link SecurityOptions} as the constructor of a cluster takes them. */
export interface SuppliedSecurity extends Omit<SecurityOptions, 'token'> {
  /** A function is asked for each call and stream, so its token can change at any time. */
  readonly token?: string | TokenSupplier | undefined;
}

/** {@link SecurityOptions} in the form that gRPC needs. */
export interface Credentials {
  /** The headers of every call. */
  readonly metadata: Metadata;
  /** The options of every call. Only a token supplier needs any. */
  readonly call: { readonly credentials?: CallCredentials };
  readonly channel: (address: string) => readonly [ChannelCredentials, ChannelOptions];
}

/** Throws INVALID_ARGUMENT if the token or a file can't be used. */
export function credentialsOf({ token = '', tls = false }: SuppliedSecurity): Credentials {
  const metadata = tokenHeaders(typeof token === 'string' ? token : '');
  const call = typeof token === 'string' ? {} : { credentials: suppliedCredentials(token) };
  if (tls === false) return { metadata, call, channel: () => [credentials.createInsecure(), {}] };
  const context = freshContext(tls === true ? {} : tls);
  return {
    metadata,
    call,
    channel: (address) => {
      const host = address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
      const channel = credentials.createFromSecureContext(context, {
        checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
      });
      // gRPC sends the host as the server's name, but TLS does not allow an IP address there.
      return [channel, isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': 'seriatim' }];
    },
  };
}

/** A secure context that reads the files each time a connection uses it. */
function freshContext(files: TlsFiles): { readonly context: unknown } {
  let newest = readContext(files);
  return {
    get context(): unknown {
      try {
        newest = readContext(files);
      } catch {
        // The files are being replaced. Keep the last context that could be read.
      }
      return newest;
    },
  };
}

function readContext({ authorityFile, certificateFile, keyFile }: TlsFiles): unknown {
  try {
    if ((certificateFile === undefined) !== (keyFile === undefined)) {
      throw new Error('give both the certificate and the key, or neither');
    }
    const [ca, cert, key] = [authorityFile, certificateFile, keyFile].map((file) => {
      const text = file === undefined ? undefined : decodePem(readFileSync(file));
      if (text?.includes('-----END') === false) throw new Error(`${file} is not in PEM format`);
      return text;
    });
    return createSecureContext({ ca, cert, key }).context;
  } catch (cause) {
    throw new SeriatimError('INVALID_ARGUMENT', `tls: ${(cause as Error).message}`, { cause });
  }
}
