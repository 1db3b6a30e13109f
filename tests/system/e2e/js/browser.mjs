// Debian's Chromium, driven by playwright-core.
import { chromium } from "playwright-core";

export const LAPTOP = { width: 1280, height: 800 };
export const PHONE = { width: 390, height: 844 };

export const launch = () => chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--disable-gpu"], timeout: 120_000 });
