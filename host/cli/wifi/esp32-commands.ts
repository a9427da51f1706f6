/** `tardi wifi set|status|forget` for an ESP32 or a Pico W. */
import { heapNote } from "../../develop/flash/ask-board.ts";
import { thisComputer } from "../../develop/usb-boards.ts";
import {
  awaitEsp32Online,
  type Esp32Options,
  type Esp32SetOptions,
  eraseEsp32Wifi,
  portOf,
  saveEsp32Wifi,
} from "../../develop/wifi/esp32.ts";
import { note, print } from "../../terminal/output.ts";
import { askSecrets, passwordQuestions } from "../ask-secrets.ts";

const ONLINE = "Wi-Fi: online. The broker has accepted the board.";

export async function esp32Set(
  device: string,
  options: Esp32SetOptions,
  computer = thisComputer(),
  ask = askSecrets,
): Promise<void> {
  // A Pico W cannot be found while it restarts.
  const port = await portOf(options, computer);
  const { network } = options;
  const questions = passwordQuestions(network ?? "", device);
  await saveEsp32Wifi(device, options, computer, async () =>
    network === undefined ? ["", ...(await ask(questions.slice(1)))] : ask(questions),
  );
  note(`The board has saved its settings and is joining ${network ?? "its network"}.`);
  await awaitEsp32Online({ port }, computer, { isRestarting: true });
  print(ONLINE);
}

export async function esp32Status(options: Esp32Options, computer = thisComputer()): Promise<void> {
  const app = await awaitEsp32Online(options, computer, { asksApp: true });
  print(ONLINE);
  if (app?.kind === "runs") print(`The board runs ${app.name} ${app.version}.${heapNote(app)}`);
}

export async function esp32Forget(options: Esp32Options, computer = thisComputer()): Promise<void> {
  await eraseEsp32Wifi(options, computer);
  print("The board's Wi-Fi settings are removed. It stays offline until it has new ones.");
}
