/** Groups of boards. This takes the place of an RS-485 pair. */
import { openTopicLine } from "../../library/primitives";

/**
 * Lets the boards of a group talk on an MQTT topic, which all of them must be granted. The group then stops whenever its
 * broker does. It needs the capability `topics`.
 * @example const pumps = new Group("pumps", { size: 3, number: jumperNumber(2, 3), line: new TopicLine("groups/well-1") });
 */
export class TopicLine {
  constructor(private readonly topic: string) {}

  /** @internal */
  open(): void {
    const { topic } = this;
    if (topic.includes("+") || topic.includes("#") || openTopicLine(topic) < 0)
      throw new RangeError(
        'A group needs a topic of up to 128 bytes without + or #, and "topics" in app.json.',
      );
  }
}
