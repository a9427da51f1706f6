/**
 * How Paxos behaves, to be read: transcripts/*.txt, with the examples of Lamport's papers.
 * test/support/paxos/transcript.ts has the commands.
 */
import { paxosOpening } from "../../support/paxos/transcript.ts";
import { testTranscripts } from "../../support/transcripts.ts";

testTranscripts(import.meta.dirname, 9, paxosOpening);
