/**
 * The keys of a cluster that runs PBFT: one for each node, and one for its clients. A file has one private
 * key and the certificates of all. A key signs (ECDSA, P-256), and proves in TLS 1.3 who is at each end of a
 * connection; the two cannot be confused, as what TLS signs begins with 64 spaces.
 */
import { createHash, createPrivateKey, type KeyObject, sign, verify, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { AddressInfo, Socket } from "node:net";
import { createServer } from "node:tls";
import { TardigradeError } from "../../../protocols/error.ts";
import { CLIENT, type Signer } from "../../core/pbft.ts";
import { listenError, probedStreamOf } from "../network.ts";
import type { Network } from "../seams.ts";
import { createIdentity, fingerprintOf, type Identity, identityOf } from "./identity.ts";
import { dial } from "./member-port.ts";

export const REPLICA_COUNTS: readonly number[] = [4, 7];
const PROTOCOL = "tardigrade-pbft";
const HANDSHAKE_MS = 10_000;
const CONNECTIONS_MAX = 512;
const ENCODING = "ieee-p1363";

interface KeyFile {
  readonly id: number;
  /** PEM; the certificates by id, the clients' first. */
  readonly key: string;
  readonly certificates: readonly string[];
}

export interface ClusterKey {
  readonly signer: Signer;
  /** It dials nodes, and listens to those that are named. */
  network(callers: "nodes" | "clients"): Network;
}

/** The texts of the files by their names. */
export function createClusterKeys(replicas: number): Map<string, string> {
  const names = Array.from({ length: replicas + 1 }, (_, id) => (id === CLIENT ? "client" : `node-${id}`));
  const identities = names.map((name) => createIdentity(name));
  const certificates = identities.map(({ cert }) => cert);
  return new Map(
    identities.map(({ key }, id) => [
      `${names[id]}.key`,
      `${JSON.stringify({ id, key, certificates } satisfies KeyFile, null, 2)}\n`,
    ]),
  );
}

/** Throws FILE_UNREADABLE. */
export function readClusterKey(path: string): ClusterKey {
  try {
    return keyOf(JSON.parse(readFileSync(path, "utf8")) as KeyFile);
  } catch (error) {
    // A parser's message would quote the key.
    const { code, syscall } = error as NodeJS.ErrnoException;
    const what = syscall === undefined ? "is not a cluster key" : `cannot be read (${code})`;
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${path} ${what}. Use one of the files that \`tardi cluster keys\` created.`,
    );
  }
}

function keyOf({ id, key, certificates }: KeyFile): ClusterKey {
  const parsed = certificates.map((text) => new X509Certificate(text));
  const own = createPrivateKey(key);
  if (!REPLICA_COUNTS.includes(parsed.length - 1) || parsed[id]?.checkPrivateKey(own) !== true)
    throw new RangeError("the key does not match its certificate");
  const identity = identityOf({ cert: certificates[id] as string, key });
  const fingerprints = parsed.map(({ raw }) => fingerprintOf(raw));
  const publicKeys = parsed.map(({ publicKey }) => publicKey);
  return {
    signer: signerOf(id, own, publicKeys),
    network: (callers) => ({
      isProven: true,
      connect: async (address) => {
        let peer = -1;
        const isMember = (fingerprint: string): boolean => {
          peer = fingerprints.indexOf(fingerprint);
          return peer > CLIENT;
        };
        const stream = await dial(address, { identity, isMember, protocol: PROTOCOL });
        return { ...stream, provenId: peer };
      },
      listen: listener(identity, (fingerprint) => {
        const peer = fingerprints.indexOf(fingerprint);
        return (callers === "nodes" ? peer > CLIENT : peer === CLIENT) ? peer : undefined;
      }),
    }),
  };
}

function signerOf(id: number, own: KeyObject, publicKeys: readonly KeyObject[]): Signer {
  return {
    ...{ id, replicas: publicKeys.length - 1 },
    hash: (parts) => parts.reduce((hash, part) => hash.update(part), createHash("sha256")).digest(),
    sign: (bytes) => sign("sha256", bytes, { key: own, dsaEncoding: ENCODING }),
    verify: (signer, bytes, signature) => {
      const key = publicKeys[signer];
      return key !== undefined && verify("sha256", bytes, { key, dsaEncoding: ENCODING }, signature);
    },
  };
}

function listener({ cert, key }: Identity, admit: (shown: string) => number | undefined): Network["listen"] {
  return (address, onConnection) =>
    new Promise((resolve, reject) => {
      const open = new Set<Socket>();
      const server = createServer(
        {
          // No authority signs these certificates: the fingerprint counts.
          ...{ cert, key, requestCert: true, rejectUnauthorized: false, minVersion: "TLSv1.3" },
          ...{ ALPNProtocols: [PROTOCOL], handshakeTimeout: HANDSHAKE_MS },
        },
        (socket) => {
          const shown = socket.getPeerX509Certificate();
          const peer = shown && admit(fingerprintOf(shown.raw));
          if (peer === undefined) socket.destroy();
          else onConnection({ ...probedStreamOf(socket), provenId: peer });
        },
      );
      server.maxConnections = CONNECTIONS_MAX;
      server.on("tlsClientError", (_, socket) => socket.destroy());
      server.on("connection", (socket: Socket) => {
        open.add(socket);
        socket.once("close", () => open.delete(socket));
      });
      server.once("error", (cause) => reject(listenError(address, cause)));
      const close = (): Promise<void> =>
        new Promise((closed) => {
          server.close(() => closed());
          for (const socket of open) socket.destroy();
        });
      server.listen(address.port, address.host, () =>
        resolve({ port: (server.address() as AddressInfo).port, close }),
      );
    });
}
