// The rules for `check`. Paths start at the project's root.

import js from "@eslint/js";
import globals from "globals";

export default [
    js.configs.recommended,
    {
        linterOptions: { reportUnusedDisableDirectives: "error" },
        languageOptions: { globals: globals.browser },
        rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" },
    },
    // These run in Node.js, and pass some of their functions to a browser.
    { files: [".ci/**", "benches/**", "**/tests/**", "**/*.test.*"], languageOptions: { globals: globals.node } },
];
