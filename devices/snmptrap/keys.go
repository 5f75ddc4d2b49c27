package snmptrap

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
)

// authProtocol is an authentication protocol: a truncated HMAC (RFC 3414, sections 6 and 7; RFC
// 7860).
type authProtocol struct {
	hash func() hash.Hash
	mac  int // length of the MAC in octets
}

// privProtocol is a privacy protocol: DES (RFC 3414, section 8) or AES (RFC 3826), with one of the
// two common key extensions for AES-192 and AES-256.
type privProtocol struct {
	key   int // length of the key in octets
	des   bool
	cisco bool
}

var authProtocols = map[string]*authProtocol{
	"none": nil, "md5": {md5.New, 12}, "sha": {sha1.New, 12}, "sha224": {sha256.New224, 16}, "sha256": {sha256.New, 24},
	"sha384": {sha512.New384, 32}, "sha512": {sha512.New, 48},
}

// The protocols that end in c use Cisco's key extension.
var privProtocols = map[string]*privProtocol{
	"none": nil, "des": {key: 16, des: true}, "aes": {key: 16}, "aes192": {key: 24}, "aes256": {key: 32},
	"aes192c": {key: 24, cisco: true}, "aes256c": {key: 32, cisco: true},
}

// masterKey derives the engine-independent key from a password: the hash of the password repeated to a
// length of 1 MiB.
func (a *authProtocol) masterKey(password []byte) []byte {
	const length = 1 << 20
	h, block := a.hash(), make([]byte, 0, 64*len(password))
	for range 64 {
		block = append(block, password...)
	}
	left := length
	for ; left > len(block); left -= len(block) {
		h.Write(block)
	}
	h.Write(block[:left])
	return h.Sum(nil)
}

// localize derives the key for one engine from a master key.
func (a *authProtocol) localize(master, engine []byte) []byte {
	h := a.hash()
	h.Write(master)
	h.Write(engine)
	h.Write(master)
	return h.Sum(nil)
}

// sign computes the MAC of a message whose MAC field is zeroed.
func (a *authProtocol) sign(key, message []byte) []byte {
	h := hmac.New(a.hash, key)
	h.Write(message)
	return h.Sum(nil)[:a.mac]
}

// localize derives the encryption key for one engine, and extends it to the protocol's length.
func (p *privProtocol) localize(a *authProtocol, master, engine []byte) []byte {
	key := a.localize(master, engine)
	for last := key; len(key) < p.key; {
		if p.cisco {
			last = a.localize(a.masterKey(last), engine)
		} else {
			h := a.hash()
			h.Write(key)
			last = h.Sum(nil)
		}
		key = append(key, last...)
	}
	return key[:p.key]
}

// decrypt returns the plaintext in a new buffer. ok is false if the salt or the ciphertext has an
// invalid length.
func (p *privProtocol) decrypt(key []byte, boots, time uint32, salt, secret []byte) (plain []byte, ok bool) {
	if len(salt) != 8 {
		return nil, false
	}
	plain = make([]byte, len(secret))
	if p.des {
		if len(secret)%des.BlockSize != 0 {
			return nil, false
		}
		block, iv := desOf(key, salt)
		cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, secret)
		return plain, true
	}
	aesCFB(key, boots, time, salt, plain, secret, secret)
	return plain, true
}

// encrypt is the inverse of decrypt.
func (p *privProtocol) encrypt(key []byte, boots, time uint32, salt, plain []byte) []byte {
	if p.des {
		padded := make([]byte, (len(plain)+des.BlockSize-1)/des.BlockSize*des.BlockSize)
		copy(padded, plain)
		block, iv := desOf(key, salt)
		cipher.NewCBCEncrypter(block, iv).CryptBlocks(padded, padded)
		return padded
	}
	secret := make([]byte, len(plain))
	aesCFB(key, boots, time, salt, secret, plain, secret)
	return secret
}

// desOf splits a DES key. Its second half, XORed with the salt, is the initialization vector.
func desOf(key, salt []byte) (cipher.Block, []byte) {
	block, err := des.NewCipher(key[:8])
	if err != nil {
		panic(err) // only for a wrong key length
	}
	iv := make([]byte, 8)
	for i := range iv {
		iv[i] = key[8+i] ^ salt[i]
	}
	return block, iv
}

// aesCFB implements AES in 128-bit CFB mode, which is deprecated in the standard library.
// Encryption and decryption differ only in which buffer is passed as encrypted.
func aesCFB(key []byte, boots, time uint32, salt, to, from, encrypted []byte) {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err) // only for a wrong key length
	}
	var stream [aes.BlockSize]byte
	copy(stream[:], []byte{
		byte(boots >> 24), byte(boots >> 16), byte(boots >> 8), byte(boots), byte(time >> 24), byte(time >> 16), byte(time >> 8), byte(time),
	})
	copy(stream[8:], salt)
	for at := 0; at < len(from); at += aes.BlockSize {
		block.Encrypt(stream[:], stream[:])
		end := min(at+aes.BlockSize, len(from))
		for i := at; i < end; i++ {
			to[i] = from[i] ^ stream[i-at]
		}
		copy(stream[:], encrypted[at:end])
	}
}
