// @module-tag hunt
/** The suite site beside NATS JetStream (Debian package nats-server), small. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { copiedRows } from "../../bench/site/copied.ts";
import { expectRows } from "../support/bench-rows.ts";
import { MAIN } from "../support/processes.ts";

test("a site with copies and JetStream get the same bytes, and have them all", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-bench-"));
  try {
    const rows = await copiedRows({ rounds: 1, scale: 0.001, folder, cli: MAIN, say: () => {} });
    expectRows(rows);
    expect(rows.filter(({ goal }) => goal === 0.45)).toHaveLength(3);
    const theirs = rows.filter(({ peer }) => peer.name.startsWith("JetStream"));
    expect(theirs).toHaveLength(10);
    for (const { peer } of theirs) expect(peer.version).toMatch(/^\d+\.\d+/);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, 120_000);
