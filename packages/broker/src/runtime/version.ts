/** Version of this software, as GetCapabilities and the log say it; `npm run set-version` sets it. */
export const VERSION = '0.3.0';
