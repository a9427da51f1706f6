// @module-tag hunt
/** The installed package works on 64-bit Arm Linux, as far as QEMU can show that. */
import { describe } from "vitest";
import { installArm } from "../support/environments/arm.ts";
import { testEnvironment } from "../support/environments/suite.ts";

describe("64-bit Arm Linux under QEMU", () => {
  testEnvironment(installArm, [
    "images equal those that are built on x64 Linux",
    "the library runs policies, actors and tasks",
    "a killed gateway keeps what it acknowledged, and excludes a second one",
    "a data folder of version 0.2.0 opens",
  ]);
});
