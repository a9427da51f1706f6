/** The typed contract between an app and the C program that it is built into. The build reads the type arguments. */
import * as sdk from "tardigrade/firmware";

/** An `int8_t` in C. */
export type i8 = number;
/** A `uint8_t` in C. */
export type u8 = number;
/** An `int16_t` in C. */
export type i16 = number;
/** A `uint16_t` in C. */
export type u16 = number;
/** An `int32_t` in C. */
export type i32 = number;
/** A `uint32_t` in C. */
export type u32 = number;
/** A `float` in C. */
export type f32 = number;
/** A `double` in C, as a plain `number` is. */
export type f64 = number;

/**
 * Declares a function of the C program, and returns it. It can take a `Uint8Array`, which C may change, and then up to
 * three numbers. `tardi build --sdk` declares it as `host_NAME()` in tardigrade-host.h. If a number does not fit its
 * type, C is not called, the result is NaN, and the gateway gets the error ARGUMENT.
 *
 * ```ts
 * const setTarget = hostFunction<(celsius: f32) => void>("set_target");
 * ```
 */
export function hostFunction<Types extends (...values: never[]) => unknown>(name: string): Types {
  const call: unknown = (first: number | Uint8Array = 0, second = 0, third = 0, fourth = 0): number =>
    typeof first === "number"
      ? sdk.callHost(name, first, second, third)
      : sdk.callHostWith(name, first, second, third, fourth);
  return call as Types;
}

/** An event of the C program. */
export interface HostEvent<Types> {
  /**
   * Calls `handler` for each event, in the order in which C has posted them.
   * @setup
   */
  on(handler: Types): void;
}

/**
 * Declares an event of the C program with up to three numbers. C posts it with `host_NAME()` of tardigrade-host.h, from
 * any task or interrupt.
 *
 * ```ts
 * const doorOpened = hostEvent<(door: u8) => void>("door_opened");
 * ```
 */
export function hostEvent<Types extends (...values: never[]) => void>(name: string): HostEvent<Types> {
  return {
    on(handler) {
      const call = handler as unknown as (first: number, second: number, third: number) => void;
      sdk.onHostCall(name, (first, second, third) => {
        call(first, second, third);
        return 0;
      });
    },
  };
}
