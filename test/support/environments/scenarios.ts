/** What a user does in another environment. Each key is the title of a test. */
import { buildImages, editApp, runDemo, startClone, testProject, useLibrary } from "./developer.ts";
import { backUpAndMove, changeSettings, createSite, fillLog, killGateway, openReleased } from "./operator.ts";

export const SCENARIOS = {
  "images equal those that are built on x64 Linux": buildImages,
  "a new project passes its tests": testProject,
  "tardi dev follows a saved file, and names the line of an error": editApp,
  "the library runs policies, actors and tasks": useLibrary,
  "the demonstration loses no reading": runDemo,
  "a clone with CRLF line ends starts and packs": startClone,
  "a killed gateway keeps what it acknowledged, and excludes a second one": killGateway,
  "a busy gateway rolls its log over, trims it and forwards everything": fillLog,
  "a running gateway serves the dashboard, and takes new settings and tokens": changeSettings,
  "backups restore, and a data folder moves between the systems": backUpAndMove,
  "a data folder of version 0.2.0 opens": openReleased,
  "three nodes form a site, whose data then opens on x64 Linux": createSite,
};

export type Scenario = keyof typeof SCENARIOS;
