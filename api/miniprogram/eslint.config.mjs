import vue from 'eslint-plugin-vue';
import typescript from 'typescript-eslint';

const CHINESE_TEXT = {
  selector: ':matches(Literal, VLiteral, VText)[value=/[\\u4e00-\\u9fff]/], TemplateElement[value.raw=/[\\u4e00-\\u9fff]/]',
  message: "Write t('English text'), and add it to api/texts/*/mini-program.json.",
};

export default [
  { ignores: ['dist', 'src/generated'] },
  ...typescript.configs.recommended,
  ...vue.configs['flat/essential'],
  {
    files: ['src/**'],
    languageOptions: { parserOptions: { parser: typescript.parser } },
    rules: {
      // The name of a page's file is its path.
      'vue/multi-word-component-names': 'off',
      // A mini program has none of these.
      'no-restricted-globals': ['error', 'window', 'document', 'fetch', 'URL', 'URLSearchParams', 'Intl', 'crypto', 'atob'],
    },
  },
  {
    files: ['src/**'],
    // These hold China's places, and its way to write a discount.
    ignores: ['src/buy/generated/*', 'src/buy/pasted-address.ts', 'src/lib/format.ts'],
    rules: { 'no-restricted-syntax': ['error', CHINESE_TEXT], 'vue/no-restricted-syntax': ['error', CHINESE_TEXT] },
  },
];
