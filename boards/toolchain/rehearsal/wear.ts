/** Refuses an app whose stored numbers would wear its board's flash out within ten years. */
import { TardigradeError } from "../../../protocols/error.ts";
import { LIMITS } from "../../../protocols/table.ts";

export interface StoredNumber {
  readonly name: string;
  readonly writesADay: number;
}

/** Throws BUILD_SIZE. */
export function checkWear(stored: readonly StoredNumber[], shown: string): void {
  const { STORED_WRITES_A_DAY_MAX } = LIMITS;
  const sum = stored.reduce((writes, { writesADay }) => writes + writesADay, 0);
  if (sum <= STORED_WRITES_A_DAY_MAX) return;
  const each = stored.map(({ name, writesADay }) => `${name} ${writesADay}`).join(", ");
  throw new TardigradeError(
    "BUILD_SIZE",
    `${shown} may write to flash ${sum} times a day (${each}), but the limit is ${STORED_WRITES_A_DAY_MAX}, at which the flash lasts ten years. Lower writesADay of stored().`,
    { context: { component: "toolchain" } },
  );
}
