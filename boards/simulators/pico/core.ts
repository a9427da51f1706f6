/**
 * rp2040js' processor, held to what a Cortex-M0+ does: WFI with PRIMASK set wakes without taking the
 * interrupt, one that is pending already is not slept through, branches and vectors without bit 0 fault, SEV
 * reaches its own processor, and an interrupt that was let in for an instruction or two may never come.
 */
import type { Logger, RP2040 } from "rp2040js";
import type { Violations } from "./violation.ts";

type Core = RP2040["core"];

const THUMB = 1;
const EXC_RETURN = 0xf;
const HANDLER_MODE = 1;

/** True when a pending interrupt would preempt if PRIMASK were clear: what ends a WFI. */
export function wakes(core: Core): boolean {
  if (core.pendingNMI) return true;
  const active = core.exceptionPriority(core.IPSR);
  const pending = core.pendingInterrupts & core.enabledInterrupts;
  for (let priority = 0; priority < active; priority += 1) {
    if (pending & (core.interruptPriorities[priority] as number)) return true;
    if (core.pendingSVCall && priority === core.svCallPriority) return true;
    if (core.pendingPendSV && priority === core.pendSVPriority) return true;
    if (core.pendingSystick && priority === core.systickPriority) return true;
  }
  return false;
}

const CPSIE = 0xb662;
const CPSID = 0xb672;
/**
 * Instructions after a `cpsie i` that a processor may still execute before it takes a pending interrupt,
 * unless one is an `isb`.
 */
const LATE_MAX = 2;

/** True when interrupts are masked again so soon that a pending one may have been missed. */
function masksAgain(chip: RP2040, from: number): boolean {
  let at = from;
  for (let count = 0; count < LATE_MAX; count += 1) {
    const opcode = chip.readUint16(at);
    if (opcode === CPSID) return true;
    // The only wide instructions here are barriers; a plain branch is followed.
    if (opcode >>> 13 === 0b111 && opcode >>> 11 !== 0b11100) return false;
    at += opcode >>> 11 === 0b11100 ? 4 + ((opcode << 21) >> 20) : 2;
  }
  return false;
}

/** Gives the address of the instruction that is being executed, for `Violations.pc`. */
export function installCore(chip: RP2040, violations: Violations): (address: number | undefined) => number {
  const { core } = chip;
  /** Address of a violation when the program counter has moved on from it. */
  let known: number | undefined;
  const report = (what: string, pc: number, address?: number) => {
    known = pc;
    try {
      violations.report("hard-fault", what, address);
    } finally {
      known = undefined;
    }
  };

  // Called before the instruction behind one that changed what may interrupt.
  const checkForInterrupts = core.checkForInterrupts.bind(core);
  core.checkForInterrupts = () => {
    const isLetIn = !core.PM && chip.readUint16(core.PC - 2) === CPSIE && wakes(core);
    if (isLetIn && masksAgain(chip, core.PC))
      violations.report("interrupt", "cpsie and cpsid without an isb between them, and an interrupt pending");
    return checkForInterrupts();
  };

  // rp2040js enters the handler from here, even with PRIMASK set; the next instruction is where it belongs.
  core.setInterrupt = (irq, value) => {
    const bit = 1 << irq;
    if (!value) core.pendingInterrupts &= ~bit;
    else if (!(core.pendingInterrupts & bit)) {
      core.pendingInterrupts |= bit;
      core.interruptsUpdated = true;
      if (core.waiting && wakes(core)) core.waiting = false;
    }
  };

  const exceptionEntry = core.exceptionEntry.bind(core);
  core.exceptionEntry = (number) => {
    const from = (core.PC & ~THUMB) >>> 0;
    known = from;
    exceptionEntry(number);
    known = undefined;
    if (!(core.PC & THUMB)) report(`vector ${number} is not a Thumb address`, from, core.PC);
    core.PC = (core.PC & ~THUMB) >>> 0;
  };

  const branch = core.BXWritePC.bind(core);
  core.BXWritePC = (address) => {
    const returns = core.currentMode === HANDLER_MODE && address >>> 28 === EXC_RETURN;
    if (!returns && !(address & THUMB)) report("branch to ARM state", core.PC - 2, address);
    branch(address);
  };
  core.blTaken = (_core, exchange) => {
    if (!exchange) return;
    const at = (core.LR & ~THUMB) - 2;
    const target = core.registers[(chip.readUint16(at) >>> 3) & 15] as number;
    // `blx lr` has overwritten its target; a branch that stayed in place is rare enough to be let pass.
    if (target !== core.LR && !(target & THUMB)) report("branch to ARM state", at, target);
  };

  return (address) => {
    if (known !== undefined) return known;
    // The counter has passed an instruction that was fetched, and stands at one that could not be.
    const at = (core.PC & ~THUMB) >>> 0;
    return address === at ? at : at - 2;
  };
}

/** rp2040js reports an undefined opcode only by these words. strict.test.ts fails if they change. */
const UNKNOWN_INSTRUCTION = "is not implemented yet";

/** Takes rp2040js' warnings, all of which stand for something that is not emulated, as violations. */
export function strictLogger(chip: RP2040, violations: Violations): Logger {
  const report = (component: string, message: string) => {
    // The second line of the same report.
    if (message.startsWith("Opcode:")) return;
    const undefinedInstruction = message.includes(UNKNOWN_INSTRUCTION);
    violations.report(
      undefinedInstruction ? "undefined-instruction" : "unmodelled",
      undefinedInstruction ? "undefined instruction" : `${component}: ${message}`,
    );
  };
  return {
    debug: () => {},
    info: (_component, message) => {
      // SEV sets the event register of the processor that executes it too.
      if (message === "SEV") chip.core.eventRegistered = true;
    },
    warn: report,
    error: report,
  };
}
