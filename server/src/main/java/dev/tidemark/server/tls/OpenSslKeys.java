package dev.tidemark.server.tls;

import java.io.IOException;
import java.io.StringReader;
import java.security.Provider;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.operator.InputDecryptorProvider;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;

/**
 * Converts the key formats that the JDK cannot read. This is the only class that uses Bouncy
 * Castle, so that library is loaded only for such keys. It is never installed as a JVM-wide
 * security provider.
 */
final class OpenSslKeys {
  private OpenSslKeys() {}

  /** The unencrypted PKCS#8 form of a PKCS#1, SEC 1 or encrypted key. */
  static byte[] toPkcs8(String pem, String password) throws IOException {
    try (PEMParser parser = new PEMParser(new StringReader(pem))) {
      Object key = parser.readObject();
      if (key instanceof PEMEncryptedKeyPair encrypted) {
        key = encrypted.decryptKeyPair(new BcPEMDecryptorProvider(password.toCharArray()));
      }
      if (key instanceof PEMKeyPair pair) {
        return pair.getPrivateKeyInfo().getEncoded();
      }
      if (key instanceof PKCS8EncryptedPrivateKeyInfo encrypted) {
        return encrypted.decryptPrivateKeyInfo(decryptor(password)).getEncoded();
      }
      throw new IOException("no private key");
    } catch (PKCSException e) {
      throw new IOException(e);
    }
  }

  private static InputDecryptorProvider decryptor(String password) {
    return new JcePKCSPBEInputDecryptorProviderBuilder()
        .setProvider(Ciphers.PROVIDER)
        .build(password.toCharArray());
  }

  /**
   * Creating the provider loads hundreds of classes, so it is done lazily, for encrypted PKCS#8
   * keys only.
   */
  private static final class Ciphers {
    static final Provider PROVIDER = new BouncyCastleProvider();
  }
}
