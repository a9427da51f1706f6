/** Gives an app that runs without a gateway the time, its zone and its tables, which are kept only in memory. */
import {
  encodeStartAnswer,
  encodeTimeAnswer,
  readStartQuestion,
  readTimeQuestion,
  textOfTable,
} from "../../protocols/app-data.ts";
import { TardigradeError } from "../../protocols/error.ts";
import type { Message, Value } from "../../protocols/messages.generated.ts";
import type { Clock } from "../io/seams.ts";
import { Exchange, type Forms, offsetsOf, tableFormOf } from "../model/app-data/exchange.ts";
import { checkedTable } from "../model/app-data/forms.ts";

export class LocalAppData {
  #forms: Forms | undefined;
  readonly #tables = new Map<string, string>();
  readonly #exchange: Exchange;
  readonly #send: (message: Message) => void;
  readonly #answerTime: (id: number) => void;

  constructor(clock: Clock, send: (message: Message) => void) {
    this.#send = send;
    // A developer sees the computer's clock, and expects the board to take its time.
    this.#answerTime = (id) =>
      send({ kind: "appData", bytes: encodeTimeAnswer(id, "synchronised", clock.wallMs()) });
    this.#exchange = new Exchange({
      forms: () => this.#forms,
      keepForms: (forms) => {
        this.#forms = forms;
      },
      table: (text) => this.#tables.get(text),
      keepTable: (text, json) => this.#tables.set(text, json),
      offsets: () => offsetsOf(undefined, clock.wallMs()),
      send: (bytes) => send({ kind: "appData", bytes }),
    });
  }

  /** Takes any message of the board. Returns a sentence if the app has refused a setting. */
  take(message: Message): string | undefined {
    if (message.kind === "shadow") {
      this.#exchange.takeReport(message);
      return undefined;
    }
    // These come every few seconds, so they serve as a beat for repetitions.
    if (message.kind === "pinStatus" || message.kind === "resources") this.#exchange.repeat();
    // A board on a desk may later replace another, so it must ask its gateway again.
    if (message.kind === "appData" && readStartQuestion(message.bytes))
      this.#send({ kind: "appData", bytes: encodeStartAnswer("once") });
    const question = message.kind === "appData" ? readTimeQuestion(message.bytes) : undefined;
    if (question !== undefined) this.#answerTime(question.id);
    const refusal = message.kind === "appData" ? this.#exchange.take(message.bytes) : undefined;
    return refusal?.of === "setting"
      ? `The app has refused the value for ${refusal.name}: ${refusal.reason}`
      : undefined;
  }

  /** Returns a table as JSON, and any other value as it is. */
  shown(value: Value): Value {
    return this.#tables.get(String(value)) ?? value;
  }

  /** Returns the text that names a table, and any other value as it is. Throws ARGUMENT for a wrong table. */
  desired(name: string, value: Value): Value {
    const form = tableFormOf(this.#forms, name);
    if (form === undefined) return value;
    const checked = checkedTable(form, value);
    if ("problem" in checked) throw new TardigradeError("ARGUMENT", checked.problem);
    const text = textOfTable(checked.json) as string;
    this.#tables.set(text, checked.json);
    return text;
  }
}
