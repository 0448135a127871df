// Starts the app with the settings from the environment.

import EasyPost from '@easypost/api';
import { createApp } from './app.mjs';

const { AGORA_APP_SECRET, EASYPOST_API_KEY, FROM_ADDRESS, PORT = 8790 } = process.env;
if (!AGORA_APP_SECRET || !EASYPOST_API_KEY || !FROM_ADDRESS) throw Error('set AGORA_APP_SECRET, EASYPOST_API_KEY and FROM_ADDRESS');

createApp(new EasyPost(EASYPOST_API_KEY), JSON.parse(FROM_ADDRESS), AGORA_APP_SECRET).listen(PORT, '127.0.0.1');
