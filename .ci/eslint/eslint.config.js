import js from "@eslint/js";
import globals from "globals";

export default [
  { ignores: ["**/target/"] },
  js.configs.recommended,
  { rules: { eqeqeq: "error", "prefer-const": "error" } },
  {
    files: ["server/monitoring/**/*.js"],
    languageOptions: { sourceType: "script", globals: { ...globals.browser, Chart: "readonly" } }
  },
  { files: ["server/{frameworks,integration}/**/*.js", "packaging/site/*.js"], languageOptions: { globals: globals.node } }
];
