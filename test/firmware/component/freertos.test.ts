// @module-tag hunt
// @module-tag release
// @needs arm-gcc freertos lwip mbedtls openssl qemu-arm socat
/** The component under the real FreeRTOS kernel, at ESP-IDF's tick and at the usual one. */
import { describe, expect, test } from "vitest";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { certificateAuthority } from "../../support/certificates.ts";
import { QEMU_BROKER } from "../../support/component/networked.ts";
import { boardWithOutages, COUNTER_APP, runGuest } from "../../support/component/rtos.ts";
import { LOGIN, SITE, startTlsSite } from "../../support/gateway/tls-site.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";
import { until } from "../../support/until.ts";
import { releaseOf } from "../../support/updates/releases.ts";

const PATIENCE = { limitMs: 120_000 };
/** The first cut begins the outage, and each of the others tears a write to flash. */
const CUTS = 1 + 20;
const authority = certificateAuthority("ours");

describe.concurrent.each(byTier({ short: [100], hunt: [100, 1000] }))(
  "at a tick of %i Hz",
  { timeout: 600_000 },
  (tickHz) => {
    test.for([false, true])("a timer of 2 ms keeps its pace (hardware alarm: %s)", async (hasAlarm) => {
      const { calls, longestGapUs, longestWithoutIdleUs } = await runGuest({ tickHz, hasAlarm });
      expect(Math.abs(calls - 500)).toBeLessThanOrEqual(2);
      expect(longestGapUs).toBeLessThan(3100);
      expect(longestWithoutIdleUs).toBeLessThan(10_000);
    });

    test("an app that is always busy lets the idle task run, and keeps most of the time", async () => {
      const { calls, longestWithoutIdleUs } = await runGuest({ tickHz, workUs: 25_000 });
      expect(longestWithoutIdleUs).toBeLessThan(150_000);
      expect(calls).toBeGreaterThanOrEqual(33);
      expect(calls).toBeLessThanOrEqual(36);
    });

    test.runIf(IS_HUNT)(
      "over TLS, a board enrols, delivers what reached flash through 20 power cuts once, and is updated",
      async (context) => {
        const site = await startTlsSite("embedded", authority.issue("broker"), {
          enrolment: { token: "0123456789abcdef".repeat(2) },
        });
        context.onTestFinished(() => site.close());
        const gateway = site.gateway();
        const brokers = `mqtts://${QEMU_BROKER}:${site.port}`;
        const settings = { ...LOGIN, brokers, site: SITE, ca: authority.cert, serverName: "localhost" };
        const board = await boardWithOutages(tickHz, settings, site.port);
        context.onTestFinished(() => board.close());
        const standings = async () => (await gateway.enrolment()).boards.map(({ standing }) => standing);
        await until("the board asks to enrol", async () => (await standings()).length > 0, PATIENCE);
        expect([await standings(), gateway.devices()]).toEqual([["waiting"], []]);
        await gateway.decideEnrolment({ device: "pot", standing: "accepted" }, "admin");
        await until("it is online", () => gateway.device("pot")?.state === "online", PATIENCE);

        const isInFlash = await board.cutPowerOffline(CUTS);
        const saved = isInFlash.flatMap((is, index) => (is ? [index + 1] : []));
        expect(saved.length).toBeGreaterThan(500);
        const query = { device: "pot", metric: "number", fromMs: 0, toMs: 2 ** 45, limit: 10_000 };
        const stored = () => gateway.history({ ...query, resolution: "raw" }).map(({ value }) => value ?? 0);
        const hasArrived = () =>
          (gateway.device("pot")?.counts.readings ?? 0) >= saved.length &&
          stored().includes(saved.at(-1) ?? 0);
        await until("the backlog has arrived", hasArrived, PATIENCE);

        const release = await releaseOf(1, { boards: ["cortex-m3"], trialMs: 200_000 }, COUNTER_APP);
        expect(await gateway.updateDevice("pot", await prepareUpdate(release, "cortex-m3"))).toEqual({
          outcome: "confirmed",
        });
        // The outcome comes straight from the board, but its new hello counts only when that is on disk.
        await until("it shows its new version", () => gateway.device("pot")?.version === "1.1.0", PATIENCE);
        expect(await standings()).toEqual(["accepted"]);
        expect(await gateway.command("pot", { name: "starts" })).toMatchObject({ result: CUTS + 2 });
        const numbers = new Set(stored());
        expect(saved.filter((number) => !numbers.has(number))).toEqual([]);
        expect([...numbers].filter((number) => isInFlash[number - 1] === undefined)).toEqual([]);
        expect([stored().length, gateway.device("pot")?.counts.readings]).toEqual([
          numbers.size,
          numbers.size,
        ]);
      },
    );
  },
);
