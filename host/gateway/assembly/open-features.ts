/** The features of a running gateway. One that throws is reported, and the others go on. */

import type { TardigradeError } from "../../../protocols/error.ts";
import type { Hello } from "../../../protocols/messages.generated.ts";
import type { Delivery } from "../../io/seams.ts";
import type { DeviceState } from "../../model/service/devices.ts";
import type { Observation } from "../data/adapter-writes.ts";
import type { MessageOf, NewestKind } from "../data/ingest/message-kinds.ts";
import type { Applied } from "../data/state/apply-message.ts";
import type { Feature, GatewayHost, Intersection, OpenFeature } from "../feature-api/feature.ts";

type Answers<Open> = Open extends { readonly answers: infer Given } ? Given : never;
type AnswersOf<One extends (host: never) => unknown> = Intersection<Answers<Awaited<ReturnType<One>>>>;

export class OpenFeatures {
  readonly #onError: (feature: string, error: unknown) => void;
  readonly all: OpenFeature[] = [];

  constructor(onError: (feature: string, error: unknown) => void) {
    this.#onError = onError;
  }

  /**
   * Adds the features' answers to `host.queries`. The result's type has exactly the answers that they give.
   */
  async open<Host extends GatewayHost, One extends Feature<never, Host>>(
    features: readonly One[],
    host: Host,
  ): Promise<AnswersOf<One>> {
    for (const feature of features) {
      const open = await feature(host);
      Object.assign(host.queries, open.answers);
      this.all.push(open);
    }
    return host.queries as AnswersOf<One>;
  }

  stored(applied: readonly Applied[]): void {
    this.#each((feature) => feature.stored?.(applied));
  }
  applied(applied: readonly Applied[]): void {
    this.#each((feature) => feature.applied?.(applied));
  }
  copied(applied: readonly Applied[]): void {
    this.#each((feature) => feature.copied?.(applied));
  }
  presence(device: string, state: DeviceState): void {
    this.#each((feature) => feature.presence?.(device, state));
  }
  observed(device: string, observation: Observation): void {
    this.#each((feature) => feature.observed?.(device, observation));
  }
  presenceElsewhere(device: string): void {
    this.#each((feature) => feature.presenceElsewhere?.(device));
  }
  greeted(device: string): void {
    this.#each((feature) => feature.greeted?.(device));
  }
  unwelcomed(device: string, hello: Hello): void {
    this.#each((feature) => feature.unwelcomed?.(device, hello));
  }
  commanded(device: string, name: string): void {
    this.#each((feature) => feature.commanded?.(device, name));
  }
  message(device: string, message: MessageOf<NewestKind>): void {
    this.#each((feature) => feature[message.kind]?.(device, message as never));
  }
  handedOver(device: string, error: TardigradeError): void {
    this.#each((feature) => feature.handedOver?.(device, error));
  }
  stateWanted(device: string): void {
    this.#each((feature) => feature.stateWanted?.(device));
  }
  wifiAnswered(device: string, answer: Uint8Array): void {
    this.#each((feature) => feature.wifiAnswered?.(device, answer));
  }
  request(delivery: Delivery): void {
    this.#each((feature) => feature.request?.(delivery));
  }
  brokerUp(): void {
    this.#each((feature) => feature.brokerUp?.());
  }
  ownershipGained(): void {
    this.#each((feature) => feature.ownershipGained?.());
  }
  tick(): void {
    this.#each((feature) => feature.tick?.());
  }
  closed(): void {
    this.#each((feature) => feature.closed?.());
  }

  async close(): Promise<void> {
    for (const feature of this.all.toReversed())
      try {
        await feature.close?.();
      } catch (error) {
        this.#onError(feature.name, error);
      }
  }

  #each(call: (feature: OpenFeature) => void): void {
    for (const feature of this.all)
      try {
        call(feature);
      } catch (error) {
        this.#onError(feature.name, error);
      }
  }
}
