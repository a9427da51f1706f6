/**
 * Carries a group's frames on one MQTT topic, to which all its boards subscribe. A message is one frame. The broker may
 * lose or delay it, but the lease counts from the sending of a heartbeat, so a delay can only end the duty sooner.
 */
import { TOPIC_BYTES_MAX } from "../../../assembly/codec/limits.generated";
import { Alarm, AlarmListener } from "../alarm";
import { Text } from "../text-buffer";
import { random } from "../timer";
import { publishOn, subscribe } from "../topics";
import { FRAME_BYTES_MAX, takeFrame } from "./frames";
import { hasFrame, memberStep, nextFrame } from "./member";
import { readClock } from "./node";

/** A round follows the last one after one to two of these. */
const ROUND_US: u32 = 65_536;

let line: TopicLine | null = null;

/** `topic` is the address of a string. Returns 0, -ARGUMENT or -CAPABILITY_DENIED. */
export function openTopicLine(topic: usize): i32 {
  const opened = new TopicLine(new Text(TOPIC_BYTES_MAX).text(changetype<string>(topic)));
  line = opened;
  opened.plan();
  return subscribe(changetype<string>(topic), takeMessage);
}

function takeMessage(_topic: Text, payload: Text): void {
  const opened = line;
  readClock();
  if (opened !== null && takeFrame(changetype<usize>(payload.bytes), payload.length)) opened.onAlarm();
}

class TopicLine implements AlarmListener {
  private readonly alarm: Alarm = new Alarm();

  constructor(private readonly topic: Text) {}

  onAlarm(): void {
    const frame = memory.data(FRAME_BYTES_MAX);
    memberStep();
    // A frame that the link does not take is lost, and Raft repeats what matters.
    if (hasFrame()) publishOn(this.topic, frame, nextFrame(frame));
    this.plan();
  }

  plan(): void {
    this.alarm.setMicroseconds(ROUND_US + (random() % ROUND_US), this);
  }
}
