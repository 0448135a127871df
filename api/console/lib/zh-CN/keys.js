// Simplified Chinese for the keyring.

export default {
  'Read configuration': '重新读取配置',
  'Every node reads its keys again. Shop and admin keys that were removed stop working.':
    '每个节点都会重新读取密钥。已移除的店铺密钥和管理密钥将失效。',
  'Install key': '安装密钥',
  'First run “agora keys generate”, and set the result as keys.next_peer on every node.':
    '请先运行“agora keys generate”，并在每个节点上将结果设为 keys.next_peer。',
  'These keys admit nodes, encrypt secrets, and sign sessions and guests’ links.':
    '这些密钥用于节点准入、加密机密数据，以及签署会话和访客链接。',
  'No key opens some secrets. Configure their key, or enter them again.': '部分机密数据无法解密。请配置对应的密钥，或重新录入。',
  'Only cluster administrators can change keys. An owner can add one under Staff, or run “agora keys” on a server.':
    '只有集群管理员可以更换密钥。店主可在“员工”中添加，或在服务器上运行“agora keys”。',
  Installed: '已安装',
  'Use key': '启用密钥',
  'All secrets are encrypted again, and the previous key admits no more nodes. Sessions and links stay valid.':
    '所有机密数据将重新加密，节点不能再凭旧密钥加入。会话和链接仍然有效。',
  Superseded: '已被取代',
  'Retire key': '停用密钥',
  'First make the new key keys.peer and empty keys.next_peer on every node. Existing sessions and links stay valid.':
    '请先在每个节点上将新密钥设为 keys.peer，并清空 keys.next_peer。现有会话和链接仍然有效。',
  Retired: '已停用',
  'Revoke key': '吊销密钥',
  'All sessions and guests’ links that this key has signed stop working. Do this only if it was stolen.':
    '此密钥签署的所有会话和访客链接都将失效。请仅在密钥被盗时执行。',
  'Change to {cipher}': '改用 {cipher}',
  'Secrets, payout accounts and tax numbers are encrypted again while the shop sells.':
    '机密数据、收款账户和税号将重新加密，店铺照常营业。',
  'Stored secrets': '已存储的机密数据',
  Cipher: '加密算法',
  'Found in the last check': '上次检查的数量',
  'The secrets in the history are being encrypted again. Until then, a retired key opens them.':
    '正在重新加密历史记录中的机密。完成前，已停用的密钥仍可解密它们。',
  'To encrypt again': '待重新加密',
  Unreadable: '无法解密',
  'This node prevents a change of keys.': '此节点导致暂时无法更换密钥。',
  'This step is not safe yet.': '目前还不能安全地执行此步骤。',
  'Keyring changed': '密钥环已变更',
  'Invoice encrypted again': '发票已重新加密',
};
