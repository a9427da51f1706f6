/** `tardi wifi set|status|forget` for a Pico. */
import { type BoardChoice, thisComputer } from "../../develop/usb-boards.ts";
import {
  erasePicoWifi,
  type PicoChoice,
  picoWifiStatus,
  savePicoWifi,
  type WifiSetOptions,
} from "../../develop/wifi/pico.ts";
import { note, print } from "../../terminal/output.ts";
import { askSecrets, passwordQuestions } from "../ask-secrets.ts";

export async function wifiSet(
  device: string,
  options: WifiSetOptions,
  computer = thisComputer(),
  ask = askSecrets,
): Promise<void> {
  const port = await savePicoWifi(device, options, computer, () =>
    ask(passwordQuestions(options.network, device)),
  );
  note(`The board has saved its settings and is joining ${options.network}.`);
  await wifiStatus({ port: await port() }, computer);
}

export async function wifiStatus({ port }: BoardChoice, computer = thisComputer()): Promise<void> {
  const status = await picoWifiStatus(port, computer);
  print(
    status === "online"
      ? "Wi-Fi: online. The gateway has accepted the board."
      : "Wi-Fi: joined. The board connects to its gateway when its app wakes up.",
  );
}

export async function wifiForget(options: PicoChoice, computer = thisComputer()): Promise<void> {
  await erasePicoWifi(options, computer);
  print("The board's Wi-Fi settings are erased. It now communicates over USB or UART0.");
}
