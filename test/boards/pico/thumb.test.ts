// @module-tag slow
/**
 * The quick way through instructions (boards/simulators/pico/thumb.ts) against rp2040js' own: each opcode,
 * from registers and flags of many kinds, leaves the same behind.
 */
import { RP2040 } from "rp2040js";
import { expect, test } from "vitest";
import { RAM_START } from "../../../boards/simulators/pico/bus.ts";
import { installCore } from "../../../boards/simulators/pico/core.ts";
import { createThumb } from "../../../boards/simulators/pico/thumb.ts";
import { Violations } from "../../../boards/simulators/pico/violation.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { seedOr } from "../../support/tier.ts";

const STATES = 3;
const DATA = RAM_START + 0x2000;
const DATA_BYTES = 0x1000;
/** Beside the others: where sums overflow, shifts end and addresses are not aligned. */
const EDGES = [0, 1, 13, 31, 32, 0x7fff_ffff, 0x8000_0000, 0xffff_ffff, DATA + 0x801, DATA + 0x802];

interface Subject {
  readonly chip: RP2040;
  readonly written: number[];
}

/** A chip whose bus is RAM and a number for each other address; it notes what is written elsewhere. */
function subject(): Subject {
  const chip = new RP2040();
  const written: number[] = [];
  const { sramView } = chip;
  const isRam = (address: number, bytes: number) =>
    address >= RAM_START && address < RAM_START + sramView.byteLength && address % bytes === 0;
  const read = (bytes: number, get: (at: number) => number) => (signed: number) => {
    const address = signed >>> 0;
    if (isRam(address, bytes)) return get(address - RAM_START);
    return Math.imul(address, 0x9e37_79b1) >>> (32 - 8 * bytes);
  };
  const write =
    (bytes: number, set: (at: number, value: number) => void) => (signed: number, value: number) => {
      const address = signed >>> 0;
      if (isRam(address, bytes)) set(address - RAM_START, value);
      else written.push(address, value);
    };
  Object.assign(chip, {
    readUint8: read(1, (at) => sramView.getUint8(at)),
    readUint16: read(2, (at) => sramView.getUint16(at, true)),
    readUint32: read(4, (at) => sramView.getUint32(at, true)),
    writeUint8: write(1, (at, value) => sramView.setUint8(at, value)),
    writeUint16: write(2, (at, value) => sramView.setUint16(at, value, true)),
    writeUint32: write(4, (at, value) => sramView.setUint32(at, value, true)),
    onBreak: (number: number) => written.push(number),
  });
  const note = (_component: string, message: string) => void written.push(message.length);
  chip.logger = { debug: () => {}, info: note, warn: note, error: note };
  installCore(chip, new Violations("count"));
  return { chip, written };
}

/** What differs after an instruction. */
function difference(one: Subject, other: Subject): string {
  const [a, b] = [one.chip.core, other.chip.core];
  const wrong: string[] = [];
  for (const [index, value] of a.registers.entries())
    if (value !== b.registers[index]) wrong.push(`r${index} ${value} ${b.registers[index]}`);
  for (const name of ["N", "Z", "C", "V", "PM", "waiting", "interruptsUpdated", "cycles"] as const)
    if (a[name] !== b[name]) wrong.push(`${name} ${a[name]} ${b[name]}`);
  if (one.written.join() !== other.written.join()) wrong.push(`wrote ${one.written} ${other.written}`);
  const [data, same] = [one, other].map(({ chip }) =>
    Buffer.from(chip.sram.buffer, DATA - RAM_START, DATA_BYTES),
  ) as [Buffer, Buffer];
  if (!data.equals(same)) wrong.push("memory");
  return wrong.join(", ");
}

test("every opcode does what it does in rp2040js", () => {
  const random = seededRandom(seedOr(1));
  const both = [subject(), subject()] as const;
  const clock = { nanos: 0 };
  const thumb = createThumb({
    chip: both[1].chip,
    flash: new Uint8Array(4096),
    xip: { open: true },
    clock,
  });
  let quick = 0;
  const different: string[] = [];
  const registers = new Uint32Array(16);
  for (let opcode = 0; opcode < 0x1_0000; opcode += 1) {
    for (let state = 0; state < STATES; state += 1) {
      for (let index = 0; index < 13; index += 1) {
        const kind = random.below(4);
        if (kind === 0) registers[index] = random.u32();
        else if (kind === 1) registers[index] = EDGES[random.below(EDGES.length)] as number;
        else registers[index] = DATA + 0x800 + 4 * random.below(64);
      }
      const pc = RAM_START + 0x100 + 4 * random.below(64);
      registers.set([DATA + 0x900, 0x1001, pc], 13);
      const flags = random.below(16);
      // Behind BL stands 11x1, behind other wide ones anything.
      const second = random.below(0x1_0000) | (random.chance(0.5) ? 0xd000 : 0);
      for (const { chip, written } of both) {
        const { core, sramView } = chip;
        core.registers.set(registers);
        core.APSR = flags * 0x1000_0000;
        core.PM = false;
        core.waiting = false;
        core.interruptsUpdated = false;
        core.pendingSVCall = false;
        core.cycles = 0;
        written.length = 0;
        sramView.setUint16(pc - RAM_START, opcode, true);
        sramView.setUint16(pc - RAM_START + 2, second, true);
        clock.nanos = 0;
        // Until a time that the first instruction passes.
        if (chip === both[1].chip && thumb(0.5, 1) === 1) quick += 1;
        else core.executeInstruction();
      }
      const wrong = difference(...both);
      if (wrong !== "") different.push(`${opcode.toString(16)}: ${wrong}`);
    }
  }
  expect(different.slice(0, 5)).toEqual([]);
  expect(quick).toBeGreaterThan(0x7000 * STATES);
});

test.each([
  ["subs r2, #1; bne", 0xd1fd_3a01],
  ["subs r2, #1; beq", 0xd0fd_3a01],
  ["cmp r2, #10; beq", 0xd0fd_2a0a],
  ["cmp r2, #9; bne", 0xd1fd_2a09],
  ["cmp r2, #10; bne", 0xd1fd_2a0a],
])("the loop `%s` skips turns, and is exact whenever it is stopped", (_name, loop) => {
  const [slow, quick] = [subject(), subject()];
  const clock = { nanos: 0 };
  const thumb = createThumb({ chip: quick.chip, flash: new Uint8Array(4096), xip: { open: true }, clock });
  for (let cycles = 1; cycles < 40; cycles += 1) {
    for (const { chip } of [slow, quick]) {
      // The zeros behind the loop are movs r0, r0.
      chip.sramView.setUint32(0, loop, true);
      Object.assign(chip.core, { PC: RAM_START, cycles: 0, interruptsUpdated: false });
      chip.core.registers[2] = 10;
    }
    let instructions = 0;
    for (; slow.chip.core.cycles < cycles; instructions += 1) slow.chip.core.executeInstruction();
    clock.nanos = 0;
    expect([thumb(cycles, 1), difference(slow, quick)]).toEqual([instructions, ""]);
  }
});
