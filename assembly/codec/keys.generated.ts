// Generated from protocols/table.ts by `npm run generate`. Do not edit.

export namespace CommonKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const hlc: u8 = 11;
}

export namespace HelloKey {
  export const major: u8 = 1;
  export const minor: u8 = 2;
  export const boot: u8 = 3;
  export const session: u8 = 4;
  export const uptimeUs: u8 = 5;
  export const oldestBoot: u8 = 6;
  export const oldestSeq: u8 = 7;
  export const board: u8 = 8;
  export const app: u8 = 9;
  export const version: u8 = 10;
  export const reason: u8 = 11;
  export const capabilities: u8 = 12;
  export const metrics: u8 = 13;
  export const commands: u8 = 14;
  export const lostBoot: u8 = 15;
  export const lostTo: u8 = 16;
  export const stopped: u8 = 17;
  export const chipId: u8 = 18;
  export const label: u8 = 19;
  export const argumentList: u8 = 20;
  export const textArguments: u8 = 21;
  export const journalId: u8 = 22;
  export const powerCuts: u8 = 23;
  export const programCalls: u8 = 24;
}

export namespace HelloMetricsKey {
  export const name: u8 = 0;
  export const unit: u8 = 1;
}

export namespace HelloCommandsKey {
  export const name: u8 = 0;
}

export namespace HelloArgumentsKey {
  export const command: u8 = 0;
  export const name: u8 = 1;
  export const low: u8 = 2;
  export const high: u8 = 3;
}

export namespace WelcomeKey {
  export const session: u8 = 1;
  export const code: u8 = 2;
  export const boot: u8 = 3;
  export const seq: u8 = 4;
  export const window: u8 = 5;
  export const wallMs: u8 = 6;
  export const minor: u8 = 7;
  export const traceSeed: u8 = 8;
  export const traceShare: u8 = 9;
  export const hlc: u8 = 11;
}

export namespace HelloRequestKey {
  export const code: u8 = 1;
  export const short: u8 = 2;
}

export namespace TelemetryKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const readings: u8 = 4;
  export const histogramMetric: u8 = 5;
  export const histogram: u8 = 6;
  export const callbackUs: u8 = 7;
  export const batchUs: u8 = 8;
  export const state: u8 = 9;
  export const stateValue: u8 = 10;
  export const hlc: u8 = 11;
  export const stateChanges: u8 = 12;
  export const originMs: u8 = 13;
  export const metricNames: u8 = 14;
  export const traceparent: u8 = 15;
  export const stateSinceUs: u8 = 16;
}

export namespace TelemetryReadingsKey {
  export const metric: u8 = 0;
  export const offsetUs: u8 = 1;
  export const value: u8 = 2;
}

export namespace EventKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const name: u8 = 4;
  export const severity: u8 = 5;
  export const value: u8 = 6;
  export const hlc: u8 = 11;
  export const originMs: u8 = 13;
  export const traceparent: u8 = 15;
}

export namespace LogKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const level: u8 = 4;
  export const text: u8 = 5;
  export const hlc: u8 = 11;
  export const originMs: u8 = 13;
}

export namespace ErrorKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const code: u8 = 4;
  export const severity: u8 = 5;
  export const component: u8 = 6;
  export const operation: u8 = 7;
  export const detail: u8 = 8;
  export const count: u8 = 9;
  export const trace: u8 = 10;
  export const hlc: u8 = 11;
  export const before: u8 = 12;
  export const originMs: u8 = 13;
  export const crash: u8 = 14;
}

export namespace ErrorBeforeKey {
  export const code: u8 = 0;
  export const component: u8 = 1;
  export const count: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const detail: u8 = 4;
}

export namespace DropKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const uptimeUs: u8 = 3;
  export const from: u8 = 4;
  export const readings: u8 = 5;
  export const firstUs: u8 = 6;
  export const lastUs: u8 = 7;
  export const crashBoot: u8 = 8;
  export const crashUs: u8 = 9;
  export const refusedCalls: u8 = 10;
  export const hlc: u8 = 11;
}

export namespace PinStatusKey {
  export const boot: u8 = 1;
  export const uptimeUs: u8 = 3;
  export const pins: u8 = 4;
}

export namespace PinStatusPinsKey {
  export const pin: u8 = 0;
  export const mode: u8 = 1;
  export const value: u8 = 2;
}

export namespace ShadowKey {
  export const role: u8 = 1;
  export const version: u8 = 2;
  export const entries: u8 = 3;
  export const descriptions: u8 = 4;
  export const timers: u8 = 5;
  export const changes: u8 = 6;
  export const facts: u8 = 7;
  export const hlc: u8 = 11;
  export const values: u8 = 12;
}

export namespace ShadowEntriesKey {
  export const key: u8 = 0;
  export const value: u8 = 1;
}

export namespace CommandKey {
  export const id: u8 = 1;
  export const name: u8 = 2;
  export const args: u8 = 3;
  export const boot: u8 = 4;
  export const untilUs: u8 = 5;
  export const sinceUs: u8 = 6;
  export const hlc: u8 = 11;
}

export namespace CommandArgsKey {
  export const key: u8 = 0;
  export const value: u8 = 1;
}

export namespace CommandResultKey {
  export const id: u8 = 1;
  export const code: u8 = 2;
  export const result: u8 = 3;
  export const hlc: u8 = 11;
}

export namespace DurableAckKey {
  export const boot: u8 = 1;
  export const seq: u8 = 2;
  export const resend: u8 = 3;
  export const wallMs: u8 = 6;
}

export namespace LinkReceiptKey {
  export const session: u8 = 1;
  export const received: u8 = 2;
  export const credits: u8 = 3;
}

export namespace HoldKey {
  export const ms: u8 = 1;
  export const readings: u8 = 2;
}

export namespace ResourcesKey {
  export const outboxPermille: u8 = 4;
  export const stackUsedBytes: u8 = 5;
  export const stackBytes: u8 = 6;
  export const processorPermille: u8 = 7;
  export const flashWrites: u8 = 8;
  export const temperatureDecikelvin: u8 = 9;
  export const supplyMv: u8 = 10;
  export const signalMinusDbm: u8 = 11;
  export const missedTimerCalls: u8 = 12;
  export const heapUsedBytes: u8 = 13;
  export const heapBytes: u8 = 14;
}

export namespace UpdateKey {
  export const request: u8 = 4;
  export const action: u8 = 5;
  export const sequence: u8 = 6;
  export const offset: u8 = 7;
  export const bytes: u8 = 8;
  export const force: u8 = 9;
}

export namespace UpdateStatusKey {
  export const request: u8 = 4;
  export const state: u8 = 5;
  export const code: u8 = 6;
  export const target: u8 = 7;
  export const offset: u8 = 8;
  export const running: u8 = 9;
  export const manifestCrc: u8 = 10;
  export const previous: u8 = 12;
  export const failed: u8 = 13;
  export const failedCode: u8 = 14;
  export const keyId: u8 = 15;
  export const repairs: u8 = 16;
  export const floor: u8 = 17;
  export const baseCrc: u8 = 18;
  export const appCrc: u8 = 19;
}

export namespace HandshakeKey {
  export const bytes: u8 = 4;
  export const session: u8 = 5;
}

export namespace SealedKey {
  export const bytes: u8 = 4;
  export const counter: u8 = 5;
}

export namespace TopicKey {
  export const action: u8 = 4;
  export const topic: u8 = 5;
  export const payload: u8 = 6;
}

export namespace BacklogKey {
  export const session: u8 = 4;
  export const index: u8 = 5;
  export const message: u8 = 6;
  export const originMs: u8 = 7;
  export const metricNames: u8 = 8;
}

export namespace CommandProgressKey {
  export const id: u8 = 4;
  export const percent: u8 = 5;
}

export namespace AppDataKey {
  export const bytes: u8 = 4;
}

export namespace SleepKey {
  export const request: u8 = 4;
  export const ms: u8 = 5;
}

export namespace ShortHelloKey {
  export const boot: u8 = 3;
  export const session: u8 = 4;
  export const uptimeUs: u8 = 5;
  export const oldestBoot: u8 = 6;
  export const oldestSeq: u8 = 7;
  export const checksum: u8 = 8;
  export const backlog: u8 = 9;
}
