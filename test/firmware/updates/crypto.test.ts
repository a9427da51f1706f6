/**
 * Compares assembly/crypto with Node's own. The hunt also checks signatures in machine code: from our compiler
 * on the emulated Cortex-M0+, and from the base's compiler on QEMU's Cortex-M0.
 */
import { spawnSync } from "node:child_process";
import { createCipheriv, hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { packageRoot } from "../../../boards/package-files.ts";
import { compile } from "../../../boards/toolchain/assemblyscript/compile.ts";
import { BASE_FLAGS, link } from "../../../boards/toolchain/image/gcc.ts";
import { isSignedBy } from "../../../boards/toolchain/release/keys.ts";
import { translated } from "../../../boards/toolchain/slot/module.ts";
import { armTools } from "../../../boards/toolchain/to-c/tools.ts";
import { loadModule } from "../../support/compiler/cortex-m0plus.ts";
import { toHex } from "../../support/core/vectors.ts";
import { byTier, IS_HUNT, seedOr } from "../../support/tier.ts";
import { bytesOf, P, RFC_8032, type Signed, signedCase } from "../../support/updates/signatures.ts";

const FIXTURES = join(packageRoot(), "test/fixtures/crypto");
const ARENA_BYTES = 8192;
const { wasm } = await compile({ entry: join(FIXTURES, "verifier.ts"), root: packageRoot() });
const verifier = new WebAssembly.Instance(new WebAssembly.Module(wasm)).exports as {
  memory: WebAssembly.Memory;
} & Record<
  "input" | "verify" | "digest" | "agrees" | "multiply" | "seal" | "tag",
  (length?: number) => number
>;
const memory = new Uint8Array(verifier.memory.buffer);

const inputOf = ({ key, signature, message }: Signed) => Buffer.concat([key, signature, message]);
const casesOf = (count: number) => [
  ...RFC_8032,
  ...Array.from({ length: count }, (_, index) => signedCase(seedOr(0) + index)),
];

function put(input: Uint8Array, into: Uint8Array = memory): number {
  into.set(input, verifier.input());
  return input.length;
}

function expectAsNode(cases: readonly Signed[], verdicts: readonly boolean[]): void {
  expect(verdicts).toHaveLength(cases.length);
  const judged = cases.map(({ kind, key, signature, message }, index) => ({
    kind,
    ours: verdicts[index],
    node: isSignedBy(toHex(key), { bytes: message, signature }),
  }));
  const rows = [...Map.groupBy(judged, ({ kind }) => kind)].map(([kind, all]) => ({
    kind,
    cases: all.length,
    accepted: all.filter(({ ours }) => ours).length,
    differing: all.filter(({ ours, node }) => ours !== node).length,
  }));

  expect(rows.filter(({ differing }) => differing > 0)).toEqual([]);
  expect(judged.filter(({ kind, ours }) => /^(RFC|whole)/.test(kind) && !ours)).toEqual([]);
}

test("SHA-512 of every length around its blocks' ends", () => {
  for (const length of [...Array(300).keys(), 50_000]) {
    const bytes = Buffer.alloc(length, `${length} tardigrades`);
    const at = verifier.digest(put(bytes));
    expect(toHex(memory.subarray(at, at + 64))).toBe(hash("sha512", bytes));
  }
});

const output = (from: number, to: number) =>
  Buffer.from(memory.subarray(verifier.input()).subarray(from, to));

test("X25519: the thousand rounds of RFC 7748, 5.2", { tags: "slow" }, () => {
  let [scalar, point]: [Uint8Array, Uint8Array] = [bytesOf(9n), bytesOf(9n)];
  for (let round = 0; round < 1000; round += 1) {
    verifier.multiply(put(Buffer.concat([scalar, point])));
    [scalar, point] = [output(0, 32), scalar];
  }
  expect(toHex(scalar)).toBe("684cf59ba83309552800ef566f2f4d3c1c3887c49360e3875f2eb94d99532c51");
});

test("ChaCha20-Poly1305 of every length", () => {
  for (let length = 0; length <= 1280; length += 1) {
    const input = Buffer.alloc(47 + length, hash("sha512", `${length}`, "buffer"));
    const nonce = Buffer.concat([Buffer.alloc(4), input.subarray(32, 40)]);
    const node = createCipheriv("chacha20-poly1305", input.subarray(0, 32), nonce, { authTagLength: 16 });
    node.setAAD(input.subarray(40, 47), { plaintextLength: length });
    const expected = Buffer.concat([node.update(input.subarray(47)), node.final(), node.getAuthTag()]);
    verifier.seal(put(input));
    expect(output(47, 63 + length).toString("hex")).toBe(expected.toString("hex"));
  }
});

test("Poly1305 where its sum is near the prime", () => {
  const full = 2n ** 128n;
  for (const r of [1n, 2n, 0x0ffffffc0ffffffc0ffffffc0fffffffn])
    for (const s of [0n, full - 1n])
      for (let below = 1n; below < 12n; below += 1n)
        for (const blocks of [[full - below], [full - 1n, full - below], [full - 1n, 5n, full - below]]) {
          verifier.tag(
            put(Buffer.concat([r, s, ...blocks].map((number) => bytesOf(number).subarray(0, 16)))),
          );
          const sum = blocks.reduce((before, block) => ((before + block + full) * r) % (4n * full - 5n), 0n);
          expect(toHex(output(0, 16))).toBe(toHex(bytesOf(sum + s).subarray(0, 16)));
        }
});

test("sums, differences and products at the carries that chance never meets", () => {
  const small = [0n, 1n, 18n, 19n, 20n, 2n ** 15n - 1n, 2n ** 15n, 2n ** 120n - 1n, 2n ** 240n, 2n ** 254n];
  const numbers = small.flatMap((number) => [number, P - number, P + 18n - number]);
  for (const a of numbers)
    for (const b of numbers) {
      put(Buffer.concat([a, b, (a + b) % P, (a + 2n * P - b) % P, (a * b) % P].map(bytesOf)));
      expect(verifier.agrees(), `${a}, ${b}`).toBe(1);
    }
});

test("Ed25519 as WebAssembly", () => {
  const cases = casesOf(byTier({ short: 100, hunt: 2000 }));
  expectAsNode(
    cases,
    cases.map((one) => verifier.verify(put(inputOf(one))) === 1),
  );
});

if (IS_HUNT)
  test("Ed25519 on the emulated Cortex-M0+", { timeout: 900_000 }, () => {
    const cases = casesOf(150);
    const chip = loadModule(wasm, ARENA_BYTES);
    expectAsNode(
      cases,
      cases.map((one) => chip.call("verify", [put(inputOf(one), chip.arena)])[0] === 1),
    );
  });

if (IS_HUNT)
  test("Ed25519 on QEMU's Cortex-M0", { timeout: 900_000 }, async () => {
    const folder = mkdtempSync(join(tmpdir(), "tardigrade-ed25519-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const arena = { arenaBytes: ARENA_BYTES, clearedBytes: ARENA_BYTES, arenaSection: ".noinit" };
    await translated(folder, wasm, { ...arena, module: "verifier", checked: false });
    const inputs = ["verifier.c", join(FIXTURES, "main.c")];
    await link(await armTools(), folder, inputs, join(FIXTURES, "microbit.ld"), {}, {}, BASE_FLAGS);
    const cases = casesOf(300);
    const framed = cases
      .map(inputOf)
      .flatMap((input) => [Uint8Array.of(input.length, input.length >> 8), input]);
    writeFileSync(join(folder, "cases"), Buffer.concat(framed));
    const machine = [
      "-M",
      "microbit",
      "-nodefaults",
      "-display",
      "none",
      "-semihosting",
      "-kernel",
      "image.elf",
    ];
    const { stderr } = spawnSync("qemu-system-arm", machine, {
      cwd: folder,
      encoding: "utf8",
      timeout: 600_000,
    });
    expectAsNode(
      cases,
      Array.from(stderr, (digit) => digit === "1"),
    );
  });
