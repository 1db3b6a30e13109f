// The rules for .ci/lint-javascript, which runs ESLint from the root of the repository.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" } },
  // The scripts of the page share their top-level names, and the type check finds those that are undefined.
  { files: ["src/web/page/**"], rules: { "no-undef": "off", "no-unused-vars": ["error", { vars: "local" }] }, languageOptions: { sourceType: "script" } },
  // A browser test also has functions that run in the page.
  { ignores: ["src/web/page/**"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
