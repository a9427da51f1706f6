// Generated from protocols/table.ts by `npm run generate`. Do not edit.

export namespace Item {
  export const READ_ONLY: u32 = 0;
  export const SETTABLE: u32 = 1;
  export const CLASS: u32 = 2;
  export const LABEL: u32 = 3;
  export const UNIT: u32 = 4;
  export const RANGE: u32 = 5;
  export const CHOICES: u32 = 6;
  export const METRIC_LABEL: u32 = 7;
  export const COMMAND_LABEL: u32 = 8;
  export const EVENTS: u32 = 9;
  export const OF_PROGRAM: u32 = 10;
  export const SWITCHES: u32 = 11;
  export const PAGE: u32 = 15;
}

export namespace Range {
  export const MIN: u32 = 0;
  export const MAX: u32 = 4;
  export const STEP: u32 = 8;
  export const BYTES: u32 = 12;
}
