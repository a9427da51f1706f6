/** Carries the frames of Modbus RTU and TCP between a node and the models of its devices. */
import { modbusCrc } from "../../../../boards/parts/modbus-device.ts";
import type { LineBinding } from "../../../gateway/devices/modbus/modbus-source.ts";
import type { ByteStream, Clock } from "../../../io/seams.ts";

const ANSWER_MS = 20;
const TCP_HEADER_BYTES = 6;
const nothing = (): void => undefined;

export class ModbusLines {
  /** By the device's id. Each takes a request from its function code on, and may stay silent. */
  readonly answers = new Map<string, (request: Buffer) => readonly number[] | undefined>();

  connect(line: LineBinding, clock: Clock, isOnline: () => boolean): ByteStream {
    const isTcp = line.serial === undefined;
    let deliver: (bytes: Uint8Array) => void = nothing;
    const answer = (frame: Buffer): void => {
      if (line.isNetwork && !isOnline()) return;
      const request = isTcp ? frame.subarray(TCP_HEADER_BYTES) : frame;
      const unit = line.units.find(({ unitId }) => unitId === request[0]);
      const answered = unit && this.answers.get(unit.device)?.(request.subarray(1));
      if (answered === undefined) return;
      const body = [request.readUInt8(), ...answered];
      deliver(
        Uint8Array.from(
          isTcp ? [...frame.subarray(0, 5), body.length, ...body] : [...body, ...modbusCrc(body)],
        ),
      );
    };
    return {
      write: (bytes) => {
        const frame = Buffer.from(bytes);
        clock.alarm(ANSWER_MS, () => answer(frame));
        return true;
      },
      onData: (listener) => {
        deliver = listener;
        return nothing;
      },
      onDrain: () => nothing,
      onClose: () => nothing,
      close: () => {
        deliver = nothing;
      },
    };
  }
}
