/** Where a thread for actors begins. */
import { parentThread } from "../../io/threads.ts";
import { type Frame, Link } from "./link.ts";

const parent = parentThread<string, Frame>();
const link = new Link({ post: parent.post, offered: await import(parent.data) });
parent.listen((frame) => link.receive(frame));
