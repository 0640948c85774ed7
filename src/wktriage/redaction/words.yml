---
# yamllint disable rule:line-length
# What redaction knows by name. All of it is matched without regard to case.

# Settings whose text stays in a bundle. Those of a node are the strings that WuKongIM's configuration
# reference lists without calling them redacted; numbers, truth values, durations and sizes stay
# under any name. A WK_ variable is its setting with _ for the dots; a name covers what is below it.
settings: [
  # of a node
  node.data_dir, cluster.listen_addr, cluster.id, cluster.seeds, cluster.advertise_addr,
  cluster.nodes, api.listen_addr, api.external_tcp_addr, external_tcpaddr, manager.listen_addr,
  manager.jwt_issuer, prometheus.binary_path, prometheus.listen_addr, prometheus.data_dir,
  prometheus.retention_size, prometheus.scrape_targets, diagnostics.debug_matches,
  gateway.listeners, message.system_device_id, webhook.focus_events, plugin.dir,
  plugin.socket_path, plugin.sandbox_dir, plugin.state_dir, log.level, log.dir, log.format,
  # of the simulator
  version, status.listen, target.api_addrs, target.gateway_tcp_addrs, identity.uid_prefix,
  identity.device_prefix, identity.client_msg_prefix, identity.token_mode, traffic.verify_recv,
  sim_uid_prefix, sim_verify_recv,
  # of a request
  scenario, mode, driver, uid_prefix, verify_recv,
  # of a compose file
  name, image, pull_policy, platform, restart, profiles, ports, volumes, tmpfs, networks,
  network_mode, depends_on, hostname, container_name, build.context, build.dockerfile, godebug]

# A name with one of these in it has a secret for its value.
secret: [
  passw, passphrase, passcode, secret, token, credential, requirepass, rediscli_auth,
  masterauth, sessid, jsessionid, appcertificate, app_certificate, authorization, cookie, signature, kennwort, contraseña, contrasena, senha, motdepasse,
  mot_de_passe, wachtwoord, hasło, haslo, lösenord, şifre, parola, пароль, токен, секрет, 密码, 口令, 令牌, 验证码, подтвержд,
  密钥, 秘钥, 密碼, 密鑰, 金鑰, 凭证, 凭据, khẩu, パスワード, トークン, 비밀번호, 암호, 토큰]
# These count as a whole word of a name, or at its end (dbpass).
short: [pass, passe, pwd, psw, pw, cred, creds, sig, pin, otp, salt]
# These name a secret only where the value looks made up: auth=none is a setting.
weak: [auth, jwt, basic, bearer, sign, iv]
# Words that only look like the ones above.
innocent: [
  tokenize, tokenizer, tokenization, secretary, secretariat, passwordless, bypass, compass,
  encompass, trespass, surpass, overpass, underpass]
# What stands before "key" when it is one that opens something; others are keys of data, and only a
# long made-up value is hidden there.
keys: [
  api, access, secret, private, sign, signing, encryption, encrypt, crypto, master, account, license,
  deploy, deployment, auth, jwt, aes, ssh, gpg, storage, shared, hmac, tls, ssl, admin, root, robot,
  unseal, recovery, service, server, bot, webhook, app, security, cipher, wallet, apikey]
# What else a line has in it that may hold a secret, as regular expressions.
hints:
  - '(?<!channel)key|credentials|-----begin|eyj|users|identified|telegram'
  - 'curl|mysql|mariadb|sshpass|redis-|mongo|docker|sudo|sk-'
  - '(?<![a-z])(?:auth|jwt|basic|bearer|sign|iv|login|logon|code)(?![a-z])'
# An address with a user or a long path, the option -u, and characters that stand for others.
# Each alternative starts with a fixed character, so that the search skips all others quickly.
marks:
  - ':[^\s@:]{0,300}+@|://[^\s"''<>/]{1,300}/[^\s"''<>]{8}|uth["'']?[:=]|p(?<!\wp)w[=: ]|-[uU](?:ser)?[ =]'
  - '\\[ux"/]|%[0-9A-Fa-f]{2}|&#?\w{2,6};|\$[2a]|\xc2\xad|\xe2\x80|\xe2\x81\xa0|\xef[\xbb-\xbd]'
# With these in its name a token, a key or a random word is one of data: page_token, cache key.
data: [
  proposal, payload, proxy, etag, page, next, previous, continue, continuation, resume, cursor, fence, fencing, lease, epoch, yaml, json,
  lexer, parser, syntax, cache, channel, client, public, pub, idempotency, dedup, sort,
  hash, route, routing, partition, primary, foreign, duplicate, range, hot, object, row, index, map]
# Fields whose value is secret when another one beside them names a secret.
compared: [old, new, value, got, have, received, presented, provided, actual, want, expected]
# A sentence with one of these may tell a secret, too.
talk: [
  auth, authentication, authenticate, authenticated, authenticating, login, logon, logged,
  authorized, unauthorized]
# After these words of a sentence comes who or where, and no secret, unless it looks made up.
where: [for, of, from, by, at, "on", in, as]
# After these comes who or what, however it looks.
who: [
  user, uid, username, node, host, channel, device, client, peer, id, name,
  file, path, table, topic, queue, session, conn, trace, span, request, slot, account, bucket,
  commit, revision, build, image, digest, fingerprint, role, model, plugin, provider, region, version]
# Words that stand in many sentences without a secret: only what looks made up is hidden there.
rare: [signature, cookie, cookies, salt, pin, otp, sig]
# What a name ends with when its value says something about a secret and is none.
about: [
  mode, type, kind, bucket, policy, file, path, dir, name, expired, status, state, enabled, required,
  method, alg, algorithm, issuer, username, url, host, version, cache, store, provider, source, driver,
  format, scope, scheme, helper, error, errors, reason, id, ids,
  强度, 长度, 策略, 状态, 数量, 次数]
# With one of these in its name, a setting is an amount or a switch: token_ttl, max_tokens.
amounts: [
  ttl, timeout, expire, expires, expiry, expiration, lifetime, age, interval, rotation, seconds, ms,
  days, min, max, limit, length, len, size, bytes, bits, count, rate, burst, cost, rounds, retries,
  attempts, workers, port, "on", enable, disable]
# What a value says of a secret without telling it: token=expired.
status: [
  invalid, expired, missing, incorrect, required, empty, mismatch, unknown, unexpected, failed, ok,
  set, unset, wrong, bad, denied, rejected, refused, malformed, error, unauthorized, forbidden, full,
  default, disabled, enabled, present, absent, valid, accepted, created, updated, deleted, revoked,
  eof, rotated, refreshed, changed, done, bcrypt, scrypt, argon2, argon2id, pbkdf2, sha256, sha512, md5]
# What such words begin with in other languages.
stems: [
  не, слишком, коротк, длин, ист, провер, токен, парол, узел, узла, пользовател, ошиб, доступ, ключ,
  смен, измен, сброш, сброс, принят, отклон, задан, обязател, пуст, устар, обнов, продл, отозван, введ,
  указан, хеш, для, через, был, успешн, врем, соедин, закры, после, перед, incorrec, inválid, expir,
  空, 错误, 正确, 不正确, 过期, 已, 无效, 有效, 为空, 不能, 校验, 数量, 耗时, 通过, 失败, 成功, 长度, 不足, 连续, 验证,
  太短, 必须, 缓存, 更新, 服务, 次数, 限流, осталось, fehl, falsch, geänd, ungültig, abgelauf, manqu, caduc, inválid]

# What stands between a name and its value: quotes, brackets and colours, a sign, and a scheme.
sign:
  - >-
    (?:["'`\])]|\x1b\[0?m|(?!)){0,4}+(?:,?[ \t]{0,4}["']?(?:value|доступа)["']?)?[ \t]*+(?::=|[=-]>|==?|:(?!:)|[→~|]|：|是|为|>(?=[^<>]{1,500}</))\s*+(?:\[?(?:bearer|basic|token|apikey|negotiate|ntlm)\s++)?
# A bare value ends at a blank, at the next named value, or where what encloses it is closed.
bare:
  - >-
    \[?(?P<value>(?:(?![,;&|][ \t]{0,4}["']?[\w.-]{1,60}["']?[ \t]{0,2}[:=])(?![)}\]>"'`]{1,8}(?:[\s,;:.(){}\[\]\\|]|\Z))(?!\\(?:[nrt"']|u00[23]))(?!</)\S|(?!))*+)
# The word after a name without a sign.
next:
  - >-
    [ "'`(\[]{1,3}(?:(?:is|was|auth|header|as|to)[ "'`(\[:]{1,3})?([^\s"'`(){}<>\[\],;]{4,500})
# Under these names a number is secret, too.
codes:
  - '(?:passw\w*|pwd|secret|pin|otp|(?:pass|time|sms|login|auth|access|security|verification).?code)\Z|[密口码]|подтвержд'
  - '(?:join|api|access|auth|admin|manager|refresh).?(?:token|key)\Z'
# Short ids, and the names of signals.
ids:
  - '(?-i:SIG(?:ABRT|ALRM|BUS|CHLD|FPE|HUP|ILL|INT|KILL|PIPE|QUIT|SEGV|STOP|SYS|TERM|TRAP|USR[12]|XCPU|XFSZ))'
  - '[a-z]{1,2}\d{1,6}|(?-i:[A-Z]{2,5}\d{1,2})|(?:debug|node|worker|sim|slot|shard|sha|base|http|utf)\d{1,3}'
# What no secret looks like, as regular expressions.
plain:
  # numbers with or without a unit
  - '[-+~<>.]?(?:\d[\d.,:/_-]*+(?:e[-+]?\d++)?\s?(?:bytes|[nuµm]?s|[kmgt]?i?b|[mhdwkgt%])?|(?!))++(?:/(?:[smhd]|min|sec))?'
  - '0x[0-9a-f]{1,16}[?.]*'
  # times, and paths of files
  - '\d{4}-\d\d-\d\d[T ][\d:.,]+(?:Z|[+-][\d:]+)?'
  - '\.{0,2}/(?:[\w.-]+/)+[\w.-]*'
# What is no secret even as the value of a password.
blank:
  # truth values, signs, and what is hidden already
  - 'true|false|yes|no|on|off|none|null|nil|<nil>?|~|[\W_]*|x{3,}'
  - '\[?REDACTED\S*|[\[(<]?(?:hidden|redacted|masked|removed|omitted)[\])>]?'
  # placeholders without a default
  - '<[a-z_ -]{1,40}>?|\$\{\w+(?::?\?[^}]*)?\}?|\$[a-z_]+|\$\([^)]*\)|\{\{[^}]*\}\}|%[+#]?[svqdx]'
# Names of what is public although it looks like a secret.
public:
  - 'pub(?:lic)?.?key|fingerprint|checksum|integrity|(?:_|\b)(?:sha\d*|h1|user\.signingkey)\Z|(?:digest|commit|(?:config|content|image|build|source|tree|schema).?hash)\Z'
# What else stands in sentences and settings: commits with what was changed, files, variables, and hosts.
places:
  - '[0-9a-f]{40}\+[0-9a-f]{64}'
  - '\.{0,2}/[\w./-]+|[\w./-]+\.[a-z]{2,4}:\d+'
  - '[A-Z]+(?:_[A-Z]+)+'
  - '[A-Za-z][\w-]*+:\d{4,5}|[A-Za-z]\w*+(?:-\w++)*(?:\.[A-Za-z][\w-]*+)+(?::\d+)?'
# In sentences only: the value of another name, addresses, commits, times of nginx, and what is hidden.
others:
  - '(?:[A-Z]\w{1,60}|user|username|uid|host|node|addr|name|id|reason|type|state):.+'
  - '(?!(?:old|new|value|got|have|received|presented|provided|actual|want|expected)=)[\w.-]{1,60}=[^=].*|\w+://.*|/[\w./-]*\?.*'
  - '[0-9a-f]{40}|\d\d/\w{3}/\d{4}:.*|.*REDACTED.*'

# Frames of Go's stack traces. Their names say "token" and look random, but they are evidence.
frames:
  # a file: /src/auth/token.go:42, auth/token.go:42 +0x1d
  - '(?:[\w.@!+~-]{0,100}+/|(?!)){2,30}+[\w.-]{1,100}\.(?:go|s)(?::\d++)?(?![\w.@/-])'
  - '[\w./-]{1,200}\.(?:go|s):\d++(?= \+0x)'
  # a method: user.(*App).UpdateToken
  - '[\w./%~-]{1,300}+(?<=\.)\(\*\w{1,100}+(?:\[\.\.\.\])?\)\.(?:[\w.-]|\[\.\.\.\]|\(\*\w{1,100}+(?:\[\.\.\.\])?\)|(?!)){1,300}+'
  # a function, known by what follows: arguments, an offset, its goroutine, or its file
  - '(?=[\w/%~-]{1,200}+\.)(?:[\w./%~-]|\[\.\.\.\]){1,400}+(?=\((?:\)|\.\.\.|\{{0,9}(?:0x|_|\}))|\+0x| in goroutine \d|(?:\n\t|\\n\\t)\S{1,300}\.go:)'
  # a function with its import path, at the end of a line
  - '[a-z][a-z0-9.-]{0,60}+(?:/[\w.%~-]{1,100}+(?=/)|(?!)){0,20}+/[a-z][a-z0-9_%-]{0,60}+\.(?:[\w.-]|\[\.\.\.\]){1,200}+$'
# Names of hosts, containers, runs, commits, and entries of caches: they have digits, too.
ordinary:
  - '[A-Z]*+[a-z]*+\d*+(?:[._-][A-Z]*+[a-z]*+\d*+|(?!))*+|[0-9a-f]{40}(?:\+[0-9a-f]{64})?|(?:[A-Za-z]+-)+[0-9a-f]{12,64}'
# What stands for another character: %3D, %253D, \x3d, \u003d, &#61;, &quot;, full-width letters, and
# characters that nobody sees.
escapes:
  - '(?:(?:%(?:25){0,4}|\\{1,16}+x)[89a-f][0-9a-f])+|(?:%(?:25){0,4}|\\{1,16}+x)[0-7][0-9a-f]'
  - '\\{1,16}+(?:u[0-9a-f]{4}|["''/nrt\n])|&(?:amp;){0,4}(?:#x?[0-9a-f]{2,5}|quot|apos|lt|gt|amp);'
  - '[\u00ad\u200b-\u200f\u2060\ufeff\uff01-\uff5e]'

# What tokens of clouds, forges and other services begin with: after the rules of gitleaks
# (github.com/gitleaks/gitleaks, config/gitleaks.toml of July 2026).
tokens: [
  AKIA, ASIA, ABIA, ACCA, LTAI, AKID, AIza, ya29., GOCSPX-, ghp_, gho_, ghu_, ghs_, ghr_,
  github_pat_, glpat-, glptt-, gldt-, glrt-, glcbt-, glft-, glffct-, glsoat-, glagent-, glimt-, gloas-,
  xoxa-, xoxb-, xoxe-, xoxe., xoxo-, xoxp-, xoxr-, xoxs-, xapp-,
  sk_live_, sk_test_, sk_prod_, rk_live_, rk_test_, rk_prod_, whsec_, sk-ant-, sk-proj-, sk-svcacct-,
  sk-admin-, npm_, pypi-AgEI, doo_v1_, dop_v1_, dor_v1_, hf_, hvs., hvb., hvr., dckr_pat_,
  SG., shpat_, shpca_, shppa_, shpss_, shippo_live_, shippo_test_, ATATT3, ATBB, dapi, lin_api_,
  glsa_, glc_, ops_eyJ, AKCp, CLOJARS_, dp.pt., duffel_live_,
  duffel_test_, EZAK, EZTK, FLWSECK_TEST-, fio-u-, HRKU-AA, ico-, ntn_, pplx-, pscale_tkn_,
  pscale_oauth_, pscale_pw_, PMAK-, pnu_, pul-, rdme_, rubygems_, tk-us-, xkeysib-, sntrys_, sntryu_,
  sq0atp-, tfp_, NRAK-, NRJS-, NRII-, sgp_, bedrock-api-key-]

# What is a secret by its form, as a regular expression. Repetitions are bounded: time is to grow with
# the text, whatever the text is.
forms:
  # a private key in PEM form, to its end or that of the text
  - '-----BEGIN [A-Z0-9 ]{0,40}PRIVATE KEY(?: BLOCK)?-----\s*+(?P<value>.+?)(?=\s*(?:-----END|\Z))'
  # the same in base64
  - '(?<![A-Za-z0-9])(?P<value>LS0tLS1CRUdJTi(?!BDRVJU)[\w+/=]{12,}+)'
  # one of the tokens above
  - '(?<![A-Za-z0-9])(?P<value>(?:TOKENS)[\w.~+/=-]{12,4096})'
  # the token of a Telegram bot
  - '(?P<value>\d{5,16}:A[\w-]{32,40})(?![\w-])'
  # JSON Web Token
  - '(?<![A-Za-z0-9])(?:(?P<value>eyJ[\w-]{8,}+\.[\w-]{8,}+(?:\.[\w.=-]*+)?)|eyJ[\w-]*+)'
  # cookies, and the fields of a header
  - '(?i:cookie["''\]]{0,3}[:=] ?)(?P<value>\[?[^\s=;]{1,200}=[^\]\r\n\t]*+)'
  - '(?i:authorization["''\]]{0,3}[:=] ?\[?(?:digest|aws4-[\w-]{1,40}|hawk|oauth) )(?P<value>[^\]\r\n\t]*+)'
  # several words as the value of a variable: "DB_PASSWORD=two words"
  - '["''](?i:\w{0,60}(?:pass|token|secret|pwd)\w{0,60})=(?P<value>[^"''\s]{1,200} [^"'']{1,500})["'']'
  # the address of a webhook
  - '://(?>[^\s"''<>]{1,300}?(?:hook|robot|bot|/services|/in))[^\s"''<>]{0,200}?[/=](?P<value>(?=[\w-]{16})(?=\D{0,200}+\d)[\w-]++)'
  # user and password of a URL, then a user alone that is no mere name
  - ':(?:\\?/){2}(?P<value>[^\s"''<>/?#:]{0,200}:(?!\d{1,5}(?:[/?#,]|\Z))[^\s"''<>]{1,300})@'
  - ':(?:\\?/){2}(?P<value>(?=[^@]{0,200}\d)[^\s"''<>@/?#:]{12,300})@'
  - '(?i:rediss?|nats|https?|wss?):(?:\\?/){2}(?P<value>[^\s"''<>@/?#:]{1,300})@'
  # user:password@tcp(host), user:password@/db, user:password@host:port
  - '(?<![\w.+-])[\w.+-]{0,60}:(?P<value>[^\s"''`/]{1,200})@(?=[a-z]{0,9}\(|/[\w?]|[\w.-]{1,100}:\d{2,5}\b)'
  # curl -b name=value
  - '\bcurl\b[^\n]{0,200}? (?:-b|--cookie)[ "''=]{1,3}[^\s="'']{1,60}=(?P<value>[^"''\s]{4,4000})'
  # curl -u user:password, mysql -ppassword, sshpass -p password, redis-cli -a password
  - '(?<![\w-])(?:-\w{0,3}[uU]|--user|--proxy-user)[\s="'',]{1,4}(?P<value>(?!\d+:\d+\b|\$)[^\s"'':%,]{1,100}[:%,][^\s"'']{1,200})'
  - '\b(?:mysql\w{0,9}|mariadb[\w-]{0,9}|sshpass|redis-cli|mongo\w{0,9}|docker login)\b[^\n]{0,200}?[
    "'']-[pa][ "'',]{0,4}(?P<value>[^\s"''-][^\s"'']{3,200})'
  # sudo -S <<< password, echo password | sudo -S
  - '\bsudo -S\b[^\n]{0,200}?<<<[ "'']{0,2}(?P<value>[^\s"'']{1,200})'
  - '\becho[ "'']{1,3}(?P<value>[^\s"'']{1,200})["'']? ?\| ?sudo -S\b'
  # password for somebody: 1234
  - '(?i:(?:password|passcode|pin|code) for (?:\S{1,60} ){0,2}\S{1,60}(?: is|:) )(?P<value>\d{4,10})\b'
  # the hash of a password, as crypt(3) and bcrypt write it
  - '(?P<value>\$(?:2[abxy]?|[156y]|apr1|argon2\w{1,2}|scrypt)\$[\w./+=,$-]{20,500})'
  # the value of a header
  - '\ABearer (?P<value>[^\s=]{4,4096})\Z'
  # a bearer's token where no sign links it
  - '(?i:\bbearer,? )(?P<value>(?=\S*\d)[\w.~+/=-]{12,4096})'
  # a key of OpenAI's older form
  - '(?<![A-Za-z0-9])sk-(?P<value>[A-Za-z0-9]{32,200})'
  # the command AUTH of Redis
  - '(?<![\w-])AUTH default (?P<value>[^\s"'']{4,200})'
  # IDENTIFIED BY 'password'
  - '(?i:identified (?:with \S{1,60} )?by )[''"]?(?P<value>[^\s''"]{1,200})'
  # users=name:password, auth="name:password", name@example.com / password
  - '(?i:(?:users?|auth)["'']?[=:] ?["'']?)[\w.@-]{1,60}:(?P<value>(?!\d{1,5}\b)[^\s"'',;:/]{4,200})'
  - '(?<![\w.+-])[\w.+-]{1,60}@[\w.-]{1,100} / (?P<value>[^\s"'']{4,200})'
  # login user/password
  - >-
    (?i:\b(?:login|logon|credentials?)[ :=]{1,3}(?:as |with
    )?[\w.@-]{1,60}/)(?P<value>(?=[^\s/]{4})(?![a-z-]+\b[/.:\d-]|\d)[^\s"',;/]{4,200})
