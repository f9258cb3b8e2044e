import { existsSync } from "node:fs";
import puppeteer, { type Browser } from "puppeteer-core";

const PATH = process.env.FIREFOX_PATH ?? "/usr/bin/firefox-esr";

/** Reason to skip tests in Firefox; false if Firefox is installed, as it must be in CI. */
export const noFirefox =
  process.env.CI === "true" || existsSync(PATH) ? false : "Firefox is needed: install firefox-esr, or set FIREFOX_PATH";

/**
 * Starts Firefox through WebDriver BiDi, because playwright-core works only with its own builds of
 * Firefox.
 */
export function launchFirefox(): Promise<Browser> {
  return puppeteer.launch({ browser: "firefox", executablePath: PATH });
}
