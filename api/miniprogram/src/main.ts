import { createSSRApp } from 'vue';
import App from './App.vue';
import { showCartBadge } from './lib/cart';
import { translateFrame } from './lib/frame';
import { keepInvitation } from './lib/session';
import { sharedCard } from './lib/share';

export function createApp() {
  const app = createSSRApp(App);
  app.mixin({ onLoad: keepInvitation, onShareAppMessage: sharedCard, onShow: showCartBadge });
  app.mixin({ onShow: translateFrame, onReady: translateFrame });
  return { app };
}
