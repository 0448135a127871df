// The steps that give the shop a look.

import { inDays } from './recorder.mjs';

/** @param {import('./recorder.mjs').Recorder} tour */
export async function look(tour) {
  const { data: presets } = await tour.call('listLookPresets');
  const { response: categories } = await tour.send('listStorefrontCategories');
  const draft = {
    ...presets[0].look,
    announcement: { label: { default: 'The spring harvest is here', 'zh-CN': '春茶上市' }, link: '/search' },
    header_menu: [{ link: categories.data[0].id }],
    contact: { email: 'hello@tea.example', form: true },
  };
  const preview = await tour.send('previewLook', draft, { query: { path: '/?lang=en' } });
  preview.response.html = `${preview.response.html.slice(0, 60)}…`;
  tour.describe('previewLook', preview);
  await tour.call('replaceLook', draft);
  await tour.call('getLook');
  await tour.call('listLookLinks');

  const files = { 'tile.html': '<a href="{{ tile.url }}">{{ tile.title }} {{ tile.price }}</a>' };
  const theme = await tour.create('createTheme', 'theme_id', { name: 'Plain', files });
  await tour.call('changeTheme', { files: { 'assets/theme.css': '.shelf a { color: teal }' } });
  await tour.call('copyTheme', { name: 'Plain, for spring' });
  await tour.call('getTheme');
  const response = { files, default_files: { 'layout.html': '<!DOCTYPE html>…' }, variables: 'shop.name…', version: 1 };
  tour.describe('getThemeFiles', { response });
  // These need a console on another host.
  tour.describe('previewTheme', { response: { url: 'https://shop.example/?theme_preview=xxxx', expires_at: inDays(1) } });
  for (const name of ['publishTheme', 'unpublishTheme']) tour.describe(name, { response: theme });
  await tour.call('deleteTheme');
}
