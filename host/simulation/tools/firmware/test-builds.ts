/**
 * Builds the apps of tests. Under `tardi test --watch`, the environment names a socket, and the compiler behind
 * it is already warm. A request is one line of JSON, and the response ends with the connection.
 */
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { Deserializer, Serializer } from "node:v8";
import { packageRoot } from "../../../../boards/package-files.ts";
import type { EditOptions } from "../../../../boards/toolchain/assemblyscript/compile.ts";
import { type BuiltApp, buildApp } from "../../../../boards/toolchain/build.ts";
import { TOOLCHAIN_DIGEST } from "../../../../boards/toolchain/cache/own-digest.ts";
import { buildForTest } from "../../../../boards/toolchain/test-build.ts";
import { messageOf, TardigradeError } from "../../../../protocols/error.ts";

export const COMPILER_SOCKET = "TARDIGRADE_COMPILER_SOCKET";

export interface TestBuild {
  readonly path: string;
  readonly board: BuiltApp["board"];
  /** A board other than the virtual one always gets optimized code. */
  readonly isOptimized?: boolean | undefined;
  readonly keepsFunctions?: boolean;
}

export interface BuildRequest {
  readonly build: TestBuild;
  readonly surroundings: string;
}

export type BuildResponse =
  | { readonly app: BuiltApp }
  | { readonly error: Pick<TardigradeError, "code" | "message" | "context"> }
  /** The compiler has other surroundings, so the test must build the app itself. */
  | { readonly isDeclined: true };

export async function buildUnderTest(build: TestBuild): Promise<BuiltApp> {
  const socket = process.env[COMPILER_SOCKET];
  if (!socket) return buildHere(build);
  const response = await request(socket, { build, surroundings: buildSurroundings() });
  if ("app" in response) return response.app;
  if ("isDeclined" in response) return buildHere(build);
  const { code, message, context } = response.error;
  throw new TardigradeError(code, message, { context });
}

export function isDraft({ board, isOptimized }: TestBuild): boolean {
  return board === "virtual" && !isOptimized;
}

export function buildHere(build: TestBuild, { beforeRead, lastBuild }: EditOptions = {}): Promise<BuiltApp> {
  const { path, board, keepsFunctions = false } = build;
  const reading = beforeRead && { beforeRead };
  return isDraft(build)
    ? buildForTest(path, { ...reading, lastBuild })
    : buildApp({ path, board, keepsFunctions, ...reading });
}

/** Describes all that a build depends on apart from the app. Its messages have paths relative to the current folder. */
export function buildSurroundings(): string {
  return [process.cwd(), packageRoot(), TOOLCHAIN_DIGEST, process.env.TARDIGRADE_CHECK_INFERENCE].join("\n");
}

/** Unlike `v8.serialize()`, this gives each typed array its own buffer again. */
export function encodeResponse(response: BuildResponse): Uint8Array {
  const serializer = new Serializer();
  serializer.writeHeader();
  serializer.writeValue(response);
  return serializer.releaseBuffer();
}

async function request(path: string, request: BuildRequest): Promise<BuildResponse> {
  try {
    const socket = connect(path);
    socket.write(`${JSON.stringify(request)}\n`);
    const deserializer = new Deserializer(await buffer(socket));
    deserializer.readHeader();
    return deserializer.readValue();
  } catch (cause) {
    throw new TardigradeError(
      "BUILD_FAILED",
      `The compiler of \`tardi test --watch\` does not respond (${messageOf(cause)}). If that command has ended, unset ${COMPILER_SOCKET}.`,
      { cause },
    );
  }
}
