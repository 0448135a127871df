<script setup lang="ts">
import { onReady } from '@dcloudio/uni-app';
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import EmptyState from '@/components/EmptyState.vue';
import { call } from '@/lib/api';
import { copy, toast, useAction, usePage } from '@/lib/page';
import { explainRefusal } from '@/lib/permissions';
import { ownInviteCode } from '@/lib/session';
import { useShare } from '@/lib/share';
import { accent, loadShop, shop } from '@/lib/shop';
import { t } from '@/lib/texts';
import { hosts, platform } from '@/platform';
import { drawPoster } from './poster';

const action = useAction();
const chosen = ref(0);

// Alipay's canvas reports itself, after the page.
let setReady: (value?: unknown) => void;
const canvasReady = new Promise(done => (setReady = done));
onReady(() => BUILD.platform !== 'alipay' && setReady());

async function posterOf(agent_id: string, agentName: string, pictureUrl?: string) {
  const isTrial = BUILD.platform === 'wechat' && wx.getAccountInfoSync().miniProgram.envVersion !== 'release';
  const query = { app_id: BUILD.appId, version: isTrial ? 'trial' : 'release' } as const;
  const code = await call('GET /agents/{agent_id}/mini-program-code', { path: { agent_id }, query });

  await canvasReady;
  const scan = platform ? t('Scan with {app}', { app: platform.title }) : t('Scan with your phone');
  const hint = hosts.wechat ? t('Press and hold the code') : scan;
  return drawPoster({
    shopName: shop.value?.name ?? '',
    agentName,
    hint,
    accent: accent.value,
    codeUrl: code.picture_url,
    pictureUrl,
  });
}

const page = usePage(
  async () => {
    const [agent, products] = await Promise.all([
      call('GET /me/agent'),
      call('GET /storefront/products', { query: { limit: 5 } }),
      loadShop(),
    ]);
    if (agent.status !== 'ACTIVE') throw new Error(t('Only active agents can invite buyers'));

    ownInviteCode.value = agent.invite_code;
    const pictures = products.data.flatMap(product => product.picture ?? []);
    // An agent without a poster can still share the card.
    const poster = await posterOf(agent.id, agent.name, pictures[chosen.value]?.large_url).catch(() => '');
    return { agent, pictures, poster };
  },
  () => true,
);

useShare(() => ({
  title: t('{name} invites you to {shop}', { name: page.data?.agent.name ?? t('A friend'), shop: shop.value?.name }),
  imageUrl: page.data?.pictures[chosen.value]?.medium_url,
}));

function choose(at: number) {
  chosen.value = at;
  return page.reload();
}

function save(filePath: string) {
  const options = { filePath, success: () => toast(t('Saved to your photos')), fail: explainRefusal };
  if (hosts.wechat) hosts.wechat.saveImageToPhotosAlbum(options);
  else uni.saveImageToPhotosAlbum(options);
}
</script>

<template>
  <canvas id="poster" type="2d" class="easel" :hidpi="false" @ready="setReady()" />
  <AppScreen :page="page">
    <template v-if="page.data">
      <template v-if="page.data.poster">
        <image
          class="poster"
          :class="{ off: action.isBusy }"
          :src="page.data.poster"
          show-menu-by-longpress
          :aria-label="t('My poster')" />
        <view v-if="page.data.pictures.length > 1" class="choices row">
          <image
            v-for="(one, at) in page.data.pictures"
            :key="at"
            class="choice"
            :class="{ chosen: at === chosen }"
            :src="one.small_url"
            mode="aspectFill"
            @click="action.run(() => choose(at))" />
        </view>
      </template>
      <EmptyState
        v-else
        icon="i-qr-code"
        :text="t('The poster could not be made. You can still share with friends.')"
        :button="t('Create again')"
        @act="action.run(page.reload)" />
      <view class="card stack tight">
        <view class="row" @click="copy(page.data.agent.invite_code)">
          <view class="grow">{{ t('My invite code') }}</view>
          <view class="title">{{ page.data.agent.invite_code }}</view>
          <view class="tag">{{ t('Copy') }}</view>
        </view>
        <view class="small dim">
          {{ t('New buyers become yours when they scan your code or open any page you share, and then sign in.') }}
        </view>
      </view>
      <view class="bar">
        <button v-if="page.data.poster" class="btn soft grow" @click="save(page.data.poster)">{{ t('Save poster') }}</button>
        <button class="btn main grow" open-type="share">{{ t('Share with friends') }}</button>
      </view>
    </template>
  </AppScreen>
</template>

<style scoped>
.easel {
  position: fixed;
  top: 0;
  left: -800px;
  width: 750px;
  height: 1110px;
}
.poster {
  display: block;
  width: 290px;
  height: 429px;
  margin: 18px auto;
  border-radius: 10px;
  box-shadow: 0 6px 20px rgba(0, 0, 0, 0.14);
}
.choices {
  justify-content: center;
}
.choice {
  width: 48px;
  height: 48px;
  border-radius: 8px;
}
.chosen {
  box-shadow: 0 0 0 2px var(--accent);
}
</style>
