/** When the certificate of a client stops working, milliseconds since 1970. */
export interface ClientExpiry {
  readonly name: string;
  readonly expiresAt: number;
}

/** What a node says of its credentials and those of its clients. It contains no secret. */
export interface CredentialReport {
  /** The settings whose files are not valid now, so that the node uses their earlier content. */
  readonly refused: readonly string[];
  /** Fingerprints of the cluster secret, and then of the next one. They go only to other nodes. */
  readonly secrets: readonly string[];
  readonly hasNextAdminToken: boolean;
  /** When the node read its next secret or admin token, milliseconds since 1970, if it has one. */
  readonly renewingSince?: number | undefined;
  /** Those that expire first. */
  readonly clients: readonly ClientExpiry[];
}
